#include "control/core/records/look_up_path.h"

#include <utility>

#include "absl/strings/str_split.h"
#include "common/assign_or_return.h"
#include "common/limits.h"
#include "control/core/records/system_client.h"
#include "metadata/client/shards/settlement.h"

namespace openefs::control {

std::vector<std::string> SplitPathIntoNames(const std::string& path) {
  std::vector<std::string> names = absl::StrSplit(path, '/', absl::SkipEmpty());
  std::erase(names, ".");
  return names;
}

absl::StatusOr<pb::Attributes> LookUpPath(metadata::MetadataClient& client, FileSystemId fs,
                                          const std::string& path,
                                          const std::shared_ptr<StopSignal>& signal) {
  constexpr int64_t kTimeoutMs = 10'000;
  pb::Operation root;
  root.mutable_put_root()->set_fs_id(fs);
  pb::SegmentRequest walk = metadata::SegmentFor(fs, std::move(root));
  const auto send = [&]() -> absl::StatusOr<pb::Attributes> {
    walk.add_operations()->mutable_get_attr();
    const auto found =
        ExecuteEach(client, {walk}, {.signal = signal, .timeout_ms = kTimeoutMs}).front();
    if (!found.ok()) return metadata::NotFoundIfMissingFile(found.status());
    return found->attributes();
  };
  for (const std::string& name : SplitPathIntoNames(path)) {
    if (walk.operations_size() + 1 == static_cast<int>(kMaxOperations)) {
      OPENEFS_ASSIGN_OR_RETURN(const pb::Attributes directory, send());
      walk.clear_operations();
      *walk.add_operations()->mutable_put_file()->mutable_file() = directory.file();
    }
    walk.add_operations()->mutable_lookup()->set_name(name);
  }
  return send();
}

bool IsUnusablePath(const absl::Status& status) {
  return metadata::IsRefusedWith(status, {pb::FS_SYMLINK, pb::FS_BADNAME, pb::FS_NAMETOOLONG});
}

}  // namespace openefs::control
