#include "cli/output/access_notice.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/output/notice.h"
#include "control/core/records/typed_records.h"
#include "metadata/client/admission.h"

namespace openefs::cli {
namespace {

// False once every mount target has security groups of its own.
bool InheritsClientsAnywhere(EfsCalls& calls, const pb::EfsFileSystem& copy) {
  if (!metadata::InheritsClients(copy)) return false;
  bool inherits = copy.mount_targets() == 0;
  const absl::Status read = control::ForEachIndexedRecord<pb::EfsMountTarget>(
      calls.records(), efs_keys::MountTargetsOf(copy.id()), [&](const pb::EfsMountTarget& target) {
        inherits |= metadata::InheritsClients(copy, target);
      });
  return inherits || !read.ok();
}

std::string InheritedClientsText(const pb::InheritedAccess& inherited) {
  constexpr int kMaxShown = 8;
  const auto& clients = inherited.rules().clients();
  if (clients.empty()) {
    return absl::StrCat("nobody, because its source ", inherited.source(),
                        inherited.rules().no_mount_targets() ? " had no mount target"
                                                             : " is not known to admit anybody");
  }
  const int shown = std::min(clients.size(), kMaxShown);
  return absl::StrCat("only the clients of its source ", inherited.source(), " (",
                      absl::StrJoin(clients.begin(), clients.begin() + shown, ", "),
                      shown < clients.size() ? ", ...)" : ")");
}

}  // namespace

void PrintInheritedAccessNotice(EfsCalls& calls, const std::string& id) {
  const auto copy = calls.ReadFileSystem(id);
  if (!copy.ok()) return;  // the command itself has succeeded
  if (InheritsClientsAnywhere(calls, *copy)) {
    PrintNotice(absl::StrCat(id, " admits ", InheritedClientsText(copy->inherited_access()), "."));
    PrintNotice(
        calls.account() == efs_keys::kUsualAccount
            ? "To admit others, see --allow in `openefs fs update --help`."
            : "To admit others, see --security-group in `openefs mount-target create --help`.");
  }
  if (metadata::InheritsPolicies(*copy)) {
    PrintNotice(
        absl::StrCat("Its source's policy applies to ", id, " until you put or delete its own."));
  }
}

}  // namespace openefs::cli
