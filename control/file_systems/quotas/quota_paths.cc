#include "control/file_systems/quotas/quota_paths.h"

#include "common/text.h"
#include "control/core/records/look_up_path.h"
#include "control/core/records/system_client.h"
#include "control/file_systems/metering/top_activity.h"
#include "metadata/client/shards/settlement.h"

namespace openefs::control {
namespace {

constexpr int64_t kQuotaPathTimeoutMs = 10'000;
// Of the directories above an access point's root, as front-ends create them.
constexpr uint32_t kAccessPointParentMode = 0755;

pb::SegmentRequest SegmentAtRoot(FileSystemId fs) {
  pb::Operation root;
  root.mutable_put_root()->set_fs_id(fs);
  return metadata::SegmentFor(fs, std::move(root));
}

}  // namespace

absl::StatusOr<pb::Attributes> FindLiveDirectory(metadata::MetadataClient& client, FileSystemId fs,
                                                 const std::string& path,
                                                 const std::shared_ptr<StopSignal>& signal) {
  auto found = LookUpPath(client, fs, path, signal);
  const bool is_missing =
      found.ok() ? found->type() != pb::DIRECTORY || found->file().snapshot() != 0
                 : metadata::IsMissingFile(found.status()) || IsUnusablePath(found.status());
  if (is_missing) return absl::NotFoundError("there is no directory " + path);
  return found;
}

absl::StatusOr<pb::QuotaId> FindQuotaOfPath(metadata::MetadataClient& client, FileSystemId fs,
                                            const std::string& path,
                                            const std::shared_ptr<StopSignal>& signal) {
  if (SplitPathIntoNames(path).empty()) return pb::QuotaId();
  const auto found = FindLiveDirectory(client, fs, path, signal);
  if (!found.ok()) return found.status();
  return MakeQuotaId(pb::QuotaId::DIRECTORY, found->file().inode());
}

absl::Status CreateAccessPointRoot(metadata::MetadataClient& client, FileSystemId fs,
                                   const pb::EfsAccessPoint& access_point) {
  if (!access_point.has_creation_info()) return absl::OkStatus();
  const pb::EfsCreationInfo& info = access_point.creation_info();
  const std::vector<std::string> names = SplitPathIntoNames(access_point.root_path());
  pb::SegmentRequest walk = SegmentAtRoot(fs);
  std::string path;
  for (const std::string& name : names) {
    pb::Operation& last = *walk.add_operations();
    last.mutable_create()->set_type(pb::DIRECTORY);
    last.mutable_create()->set_name(name);
    pb::AttributeChange& attributes = *last.mutable_create()->mutable_attributes();
    attributes.set_mode(kAccessPointParentMode);
    if (&name == &names.back()) {
      attributes.set_mode(info.permissions());
      attributes.set_uid(info.owner_uid());
      attributes.set_gid(info.owner_gid());
    }
    path += "/" + name;
    const auto made = ExecuteEach(client, {walk}, {.timeout_ms = kQuotaPathTimeoutMs}).front();
    if (!made.ok() && !FindQuotaOfPath(client, fs, path).ok())
      return metadata::NotFoundIfMissingFile(made.status());
    last.mutable_lookup()->set_name(name);
  }
  return absl::OkStatus();
}

std::map<InodeId, std::string> FindPathsOfQuotas(
    metadata::MetadataClient& client, FileSystemId fs,
    const std::vector<metadata::QuotaSummary>& quotas) {
  std::vector<InodeId> roots;
  for (const metadata::QuotaSummary& quota : quotas) {
    if (quota.IsDirectory()) roots.push_back(quota.id.number());
  }
  std::map<InodeId, std::string> paths = FindDirectoryPaths(client, fs, roots);
  for (auto& [inode, path] : paths) path = path.empty() ? "..." : ToValidUtf8(path);
  return paths;
}

}  // namespace openefs::control
