#include "control/file_systems/replication/replica_access.h"

#include <string>
#include <utility>

#include "common/assign_or_return.h"
#include "control/core/resources/access_rules.h"
#include "metadata/client/admission.h"
#include "proto/efs_keys.h"

namespace openefs::control {

void BeginInheritingAccess(pb::EfsFileSystem& destination) {
  const pb::EfsFileSystem before = destination;
  const bool limits_clients = metadata::InheritsClients(before);
  pb::InheritedAccess& inherited = *destination.mutable_inherited_access();
  if (!limits_clients) inherited.clear_source();  // no source has admitted these clients
  for (const IpFamily family : kIpFamilies) {
    if (!metadata::InheritsClients(before, {}, family))
      metadata::AdmitAll(family, *inherited.mutable_rules());
  }
  inherited.mutable_rules()->clear_snapshot_directory_disabled();
  inherited.set_clients_overridden(false);
  inherited.set_policies_overridden(!destination.policy().empty());
}

absl::StatusOr<pb::AccessRules> AccessRulesToOffer(metadata::RecordStore& records,
                                                   const pb::EfsReplication& replication,
                                                   const pb::EfsFileSystem& source) {
  OPENEFS_ASSIGN_OR_RETURN(pb::AccessRules rules, ReadAccessRules(records, source));
  const pb::InheritedAccess& inherited = source.inherited_access();
  if (inherited.source() != replication.other_file_system()) return rules;
  // A failback must not lock the original's clients out: not because nobody mounts the replica, and
  // not by the defaults that the replica was created with.
  if (rules.no_mount_targets()) CopyAdmittedClients(inherited.rules(), rules);
  if (rules.no_mount_targets() || source.creation_token().starts_with(kReplicaTokenPrefix)) {
    rules.set_client_networks_only(inherited.rules().client_networks_only());
    rules.set_privileged_ports(inherited.rules().privileged_ports());
  }
  return rules;
}

void InheritOfferedAccess(Draft& draft, const pb::EfsReplication& replication,
                          const pb::SyncOffer& offer) {
  const std::string key = efs_keys::FileSystem(replication.account(), replication.file_system());
  auto replica = draft.Find<pb::EfsFileSystem>(key);
  if (!replica) return;
  if (!replica->has_inherited_access()) {
    // Release 7d5d84a7 configured this replication. An upgrade must not cut off its clients.
    if (replica->mount_targets() > 0 || IsServedAtHostAddresses(draft, *replica)) return;
    BeginInheritingAccess(*replica);
  }
  pb::AccessRules rules = offer.access_rules();
  // Operators delete the source's mount targets to fence it before a failover.
  const pb::InheritedAccess& last = replica->inherited_access();
  if (rules.no_mount_targets() && last.source() == replication.other_file_system())
    CopyAdmittedClients(last.rules(), rules);
  InheritAccessRules(draft, replication.other_file_system(), std::move(rules), *replica);
  draft.Put(key, *replica);
}

}  // namespace openefs::control
