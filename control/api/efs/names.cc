#include "control/api/efs/names.h"

#include <cstdint>

#include "absl/strings/str_cat.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"

namespace openefs::control::efs {

std::multimap<std::string, std::string> FileSystemNames(const Call& call) {
  constexpr uint32_t kAtOnce = 1'000;
  std::multimap<std::string, std::string> names;
  metadata::RecordStore::Page page;
  for (std::string after; !page.end;) {
    page = call.records.List(efs_keys::FileSystems(call.caller.account), after, kAtOnce);
    for (const metadata::Record& record : page.records) {
      after = record.key;
      const auto file_system = call.records.Parse<pb::EfsFileSystem>(record);
      if (!file_system || file_system->state() == pb::EFS_DELETING) continue;
      for (const pb::EfsTag& tag : file_system->tags()) {
        if (tag.key() == "Name") names.emplace(tag.value(), file_system->id());
      }
    }
  }
  return names;
}

std::optional<ApiError> RefuseUsedName(const Call& call, const std::string& id) {
  if (!call.input.Flag("UniqueName")) return std::nullopt;
  for (const Input& tag : call.input.Parts("Tags")) {
    const std::string name = tag.Text("Value");
    if (tag.Text("Key") != "Name" || name.empty()) continue;
    const auto names = FileSystemNames(call);
    for (auto [holder, end] = names.equal_range(name); holder != end; ++holder) {
      if (holder->second == id) continue;
      return ApiError{
          409,
          "NameInUse",
          absl::StrCat("File system '", holder->second, "' is named ", name, " already."),
          {{"FileSystemId", holder->second}}};
    }
  }
  return std::nullopt;
}

}  // namespace openefs::control::efs
