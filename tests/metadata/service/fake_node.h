// A replica node of one group that commits at once, or when told to: for tests of what stands above
// replication, with a clock that only they move.
#pragma once

#include <cstdlib>
#include <deque>
#include <memory>
#include <string>
#include <utility>

#include "replication/node/interface/replica_node.h"

namespace openefs::metadata::testing {

// One thread.
class FakeNode final : public replication::ReplicaNode {
 public:
  void AddGroup(GroupId, replication::StateMachine* machine) override { machine_ = machine; }
  absl::Status Start() override { return absl::OkStatus(); }
  void Stop() override {}

  void Lead() {
    leader = 1;
    machine_->OnLeader(++term_);
  }
  void Follow(NodeId other) {
    leader = other;
    machine_->OnFollower();
  }

  void Propose(GroupId, std::string data,
               std::shared_ptr<replication::ProposalContext> context) override {
    pending_.emplace_back(std::move(data), std::move(context));
    ++proposals;
    if (commit_at_once) Commit();
  }

  // Everything proposed so far, and what that leads to.
  void Commit() {
    while (!pending_.empty()) CommitOne();
  }
  // The last proposal is on this node's disk.
  void Persist() {
    const auto context = pending_.back().second;
    context->OnPersisted();
  }
  // The oldest one is refused, as if too many were in flight.
  void RefuseFirst() {
    const auto context = std::move(pending_.front().second);
    pending_.pop_front();
    context->OnDropped(absl::UnavailableError("too many proposals in flight"));
  }
  void CommitOne() {
    auto [data, context] = std::move(pending_.front());
    pending_.pop_front();
    const replication::CommittedEntry entry{++index_, term_, data, context};
    if (!machine_->Apply({&entry, 1}).ok()) std::abort();
    if (context != nullptr) context->OnApplied();
  }
  // The first entry of another leader's term brings what a majority held in memory, from the entry
  // at `first` of `volatiles` on.
  void Recover(size_t first) {
    pb::RaftVolatileEntries recovered;
    for (size_t i = first; i < volatiles.size(); ++i) {
      recovered.set_term(volatiles[i].term);
      pb::RaftVolatileEntries::Entry* entry = recovered.add_entries();
      entry->set_number(volatiles[i].number);
      entry->set_data(volatiles[i].data);
    }
    const std::string data = recovered.SerializeAsString();
    const replication::CommittedEntry entry{++index_, ++term_, data, nullptr, true};
    if (!machine_->Apply({&entry, 1}).ok()) std::abort();
  }

  // Its proposers hear that the outcome is open; what is in the log stays there and may be
  // committed in a later term.
  void LoseLeadership() {
    Follow(0);
    for (auto& [data, context] : pending_) {
      if (context != nullptr)
        std::exchange(context, nullptr)->OnDropped(absl::UnknownError("lost"));
    }
  }
  void Drop(const absl::Status& why) {
    while (!pending_.empty()) {
      auto context = std::move(pending_.front().second);
      pending_.pop_front();
      context->OnDropped(why);
    }
  }

  void AppendVolatile(GroupId, VolatileEntry entry,
                      absl::AnyInvocable<void(absl::Status)> done) override {
    volatiles.push_back(std::move(entry));
    if (!hold_volatiles) return done(volatile_status);
    held_volatiles.push_back(std::move(done));
  }
  void ConfirmVolatiles() {
    for (auto& done : std::exchange(held_volatiles, {})) done(volatile_status);
  }
  void ReadBarrier(GroupId, absl::AnyInvocable<void(absl::Status)> done) override {
    if (!hold_barriers) return done(barrier);
    held_barriers.push_back(std::move(done));
  }
  void ReleaseBarriers() {
    for (auto& done : std::exchange(held_barriers, {})) done(barrier);
  }
  bool MayReadAtOnce(GroupId) const override { return lease; }
  std::optional<int64_t> VotersTimeNs(GroupId) const override {
    if (clock == nullptr) return std::nullopt;
    return clock->WallNs() + voters_ahead_ms * 1'000'000;
  }
  bool LacksRoom(GroupId) const override { return lacks_room; }
  void SendDigests(GroupId, const std::vector<replication::StateDigest>& sent) override {
    digests = sent;
  }
  void Fail(GroupId, absl::Status why) override { failure = std::move(why); }
  replication::GroupStatus Status(GroupId group) const override {
    return {.group = group,
            .leader = leader,
            .is_leader = leader == 1,
            .configuration = configuration,
            .configuration_committed = configuration_committed};
  }

  void ChangeMembers(GroupId, replication::MemberChange,
                     replication::MemberCallback done) override {
    done(absl::UnavailableError("one node has no members to change"));
  }
  void TransferLeadership(GroupId, NodeId, replication::MemberCallback done) override {
    done(absl::UnavailableError("one node has no successor"));
  }
  void HandOver(int64_t) override {}
  replication::NodeState State() const override { return {.formed = true}; }

  std::vector<VolatileEntry> volatiles;
  absl::Status volatile_status;
  bool hold_volatiles = false;
  std::deque<absl::AnyInvocable<void(absl::Status)>> held_volatiles;
  bool commit_at_once = true;
  bool hold_barriers = false;
  bool lease = false;
  const Clock* clock = nullptr;  // of this host; null: nobody tells the time
  int64_t voters_ahead_ms = 0;   // of it
  bool lacks_room = false;
  std::deque<absl::AnyInvocable<void(absl::Status)>> held_barriers;
  absl::Status barrier;
  absl::Status failure;
  std::vector<replication::StateDigest> digests;  // sent last
  replication::raft::Configuration configuration;
  bool configuration_committed = true;
  NodeId leader = 0;
  int proposals = 0;

 private:
  replication::StateMachine* machine_ = nullptr;
  uint64_t term_ = 0;
  uint64_t index_ = 0;
  std::deque<std::pair<std::string, std::shared_ptr<replication::ProposalContext>>> pending_;
};

}  // namespace openefs::metadata::testing
