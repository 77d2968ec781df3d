#include "control/cluster/keys/root_key_state.h"

#include <boost/json/array.hpp>
#include <set>
#include <utility>

#include "common/clock.h"
#include "common/crypto/root_key_proof.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"

namespace openefs::control {

absl::StatusOr<RootKeyState> ReadRootKeyState(metadata::RecordStore& records,
                                              const MetadataNodes& nodes) {
  RootKeyState state;
  const auto read = records.Read({efs_keys::RootKeyProof(), efs_keys::RootKeyBackup()});
  if (!read.ok()) return read.status();
  const std::string& in_use = read->at(0).value;
  pb::RootKeyBackup backup;
  (void)backup.ParseFromString(read->at(1).value);
  state.encrypts = !in_use.empty();
  state.saved = HasProofsOf(backup.root_key_proofs(), in_use);
  state.records_need_old = CountProofs(in_use) > 1;
  std::set<NodeId> removed;
  for (const auto& [id, status] : nodes.nodes()) {
    state.encrypts |= status.root_keys() > 0;
    if (status.root_keys() > 1) state.nodes_need_old.push_back(id);
    for (const auto& peer : status.peers()) {
      if (peer.removed()) removed.insert(peer.node_id());
    }
  }
  for (const auto& [id, address] : nodes.addresses()) {
    if (!nodes.nodes().contains(id) && !removed.contains(id)) state.silent_nodes.push_back(id);
  }
  return state;
}

boost::json::object Describe(const RootKeyState& state) {
  return {{"encrypts", state.encrypts},
          {"saved", state.saved},
          {"old_needed_by_records", state.records_need_old},
          {"old_needed_by_metadata_nodes",
           boost::json::array(state.nodes_need_old.begin(), state.nodes_need_old.end())},
          {"silent_metadata_nodes",
           boost::json::array(state.silent_nodes.begin(), state.silent_nodes.end())}};
}

absl::Status NoteRootKeySaved(metadata::RecordStore& records) {
  const auto in_use = records.Read(efs_keys::RootKeyProof());
  if (!in_use.ok()) return in_use.status();
  pb::RootKeyBackup backup;
  backup.set_saved_ms(static_cast<uint64_t>(SystemClock::Get()->WallMs()));
  backup.set_root_key_proofs(in_use->value);
  return records
      .Change(metadata::RecordChange().Put(efs_keys::RootKeyBackup(), backup.SerializeAsString()))
      .status();
}

}  // namespace openefs::control
