#include "control/provisioning/host_access.h"

#include <algorithm>
#include <optional>

#include "common/policy/arn.h"
#include "common/policy/context.h"
#include "common/policy/mount_rights.h"
#include "common/return_if_error.h"
#include "control/resources/access_rules.h"
#include "metadata/client/admission.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

std::optional<pb::EfsFileSystem> FindFirstFileSystem(Draft& draft) {
  const std::string id = draft.FindText(efs_keys::FirstFileSystem());
  if (id.empty()) return std::nullopt;
  return draft.Find<pb::EfsFileSystem>(efs_keys::FileSystem(efs_keys::kUsualAccount, id));
}

bool AdmitsAnonymousRoot(const pb::AccessRules::Policy& attached) {
  policy::Request mount;
  mount.resource =
      policy::FileSystemArn(attached.region(), attached.account(), attached.file_system());
  mount.source_ip = "192.0.2.1";  // RFC 5737: it stands for an address that no policy names
  mount.secure_transport = true;  // anybody can use TLS
  mount.via_mount_target = true;
  policy::AddResourceTags(attached.tags(), &mount.context);
  return policy::DecideMount(mount, {},
                             policy::Policy::Load(policy::Kind::kFileSystem, attached.text()))
      .root;
}

}  // namespace

absl::Status SetFirstFileSystemClosed(metadata::MetadataClient& client, bool closed) {
  metadata::RecordStore records(&client);
  return Decide(records, [&](Draft& draft) {
    auto settings = draft.Find<pb::EfsSettings>(efs_keys::Settings()).value_or(pb::EfsSettings());
    settings.set_first_file_system_closed(closed);
    draft.Put(efs_keys::Settings(), settings);
    if (auto first = FindFirstFileSystem(draft); first && first->has_inherited_access()) {
      first->mutable_inherited_access()->set_clients_overridden(!closed);
      draft.Put(efs_keys::FileSystem(first->account(), first->id()), *first);
    }
    return true;
  });
}

absl::StatusOr<std::string> FindOpenFirstFileSystem(metadata::RecordStore& records) {
  Draft draft(records, /*again=*/false);
  const auto first = FindFirstFileSystem(draft);
  const auto network = draft.Find<pb::EfsNetwork>(efs_keys::Network()).value_or(pb::EfsNetwork());
  const bool is_open =
      first && IsServedAtHostAddresses(draft, *first) && !metadata::InheritsClients(*first) &&
      std::ranges::all_of(PolicyRulesOf(*first, network.region()).policies(), AdmitsAnonymousRoot);
  if (absl::IsDataLoss(draft.status())) return "";  // front-ends admit nobody then
  OPENEFS_RETURN_IF_ERROR(draft.status());
  return is_open ? first->id() : "";
}

}  // namespace openefs::control
