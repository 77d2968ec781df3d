// GroupCallers: who waits for something from a group: proposers, readers, and those whose entries a
// majority shall hold in memory (raft/volatile_log.h). Each is answered once. In a turn of the loop
// only.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "common/metrics/metrics.h"
#include "replication/node/group/applier.h"
#include "replication/node/io/inbox.h"
#include "replication/raft/raft.h"

namespace openefs::replication {

inline metrics::Labels GroupLabels(NodeId node, GroupId group) {
  return {{"node", std::to_string(node)}, {"group", std::to_string(group)}};
}

class GroupCallers {
 public:
  GroupCallers(NodeId node, GroupId group);

  // What came since the last turn.
  void Add(Proposal proposal) { proposals_.push_back(std::move(proposal)); }
  void Add(BarrierRequest request) { barriers_.push_back(std::move(request.done)); }
  void Add(VolatileRequest request) { volatiles_.push_back(std::move(request)); }

  // The core takes what it can, and who is refused hears of it.
  void Advance(raft::Raft& core);
  // The part of it that is due again whenever a round has ended.
  void StartRound(raft::Raft& core);

  // An entry is committed: with whoever proposed it here.
  ApplyTask::Item Take(raft::Entry entry);
  // Those who wait for rounds that have ended, the oldest ones.
  std::vector<BarrierCallback> TakeRounds(const std::vector<uint64_t>& ids);
  void DropRounds(const std::vector<uint64_t>& ids);
  // A majority holds the entries of the volatile log up to `number`.
  void Confirm(uint64_t number);

  // The replica stops, or does not lead: nobody waits any more.
  void Drop(const absl::Status& why);

  bool proposed() const { return !pending_.empty(); }
  bool none() const {
    return proposals_.empty() && barriers_.empty() && volatiles_.empty() && pending_.empty() &&
           rounds_.empty() && unconfirmed_.empty();
  }

 private:
  struct Pending {
    uint64_t index = 0;
    uint64_t term = 0;
    std::shared_ptr<ProposalContext> context;
    InFlight::Ticket ticket;
    bool persisted = false;
  };
  struct Round {
    uint64_t id = 0;
    std::vector<BarrierCallback> waiting;
  };
  struct Unconfirmed {
    uint64_t number = 0;
    BarrierCallback done;
  };

  void NoteLeadership(const raft::Raft& core);
  void TellPersisted(const raft::Raft& core);
  void AppendProposals(raft::Raft& core);
  void AppendVolatiles(raft::Raft& core);
  void DropUnconfirmed();

  std::vector<Proposal> proposals_;
  std::vector<BarrierCallback> barriers_;
  std::vector<VolatileRequest> volatiles_;

  uint64_t term_ = 0;            // in which this replica led when it was asked last; 0: it did not
  std::deque<Pending> pending_;  // in the log, by index
  std::deque<Unconfirmed> unconfirmed_;  // in the volatile log of that term
  std::deque<Round> rounds_;
  uint64_t last_round_ = 0;
  metrics::Counter& proposals_metric_;
};

}  // namespace openefs::replication
