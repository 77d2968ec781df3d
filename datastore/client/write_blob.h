// One blob being written.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "datastore/client/blob_client.h"
#include "datastore/client/operation.h"

namespace openefs::datastore {

class WriteBlob final : public Operation {
 public:
  using Done = absl::AnyInvocable<void(absl::StatusOr<WrittenBlob>)>;

  // `deadline_ms` as NowMs counts.
  WriteBlob(std::shared_ptr<ClientContext> context, BlobId id, const CodeSpec& spec,
            BufferList bytes, const Requester& requester, int64_t deadline_ms, Done done);

  void Start();
  void Wake() override;

 private:
  struct Slot {
    enum { kIdle, kInFlight, kDurable } state = kIdle;
    std::string store_id;  // where it was sent
    uint64_t membership = 0;
    bool sent = false;
    bool refused = false;  // the last time for want of room
    int attempts = 0;
    int64_t retry_at_ms = 0;
  };
  // What is to be done once the lock is released.
  struct Step {
    std::shared_ptr<const Placement> placement;  // by which it was planned; goes without the lock
    struct Send {
      std::shared_ptr<DataNodeClient> client;
      uint32_t target;  // of its placement group
      uint32_t fragment;
      NodeId node;
      BufferList bytes;
    };
    std::vector<Send> sends;
    Done done;  // null: not yet
    absl::StatusOr<WrittenBlob> result = absl::UnknownError("");
    int64_t wake_in_ms = -1;  // -1: no need
    bool leave = false;       // the admission
    bool ended = false;
    bool forget = false;  // what has been stored: nobody will ever refer to it
  };

  void Admitted();
  Step Plan() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void PlanSends(const PlacementGroup& group, Step* step) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // True while it is worth waiting for the puts that are under way beyond the quorum.
  bool InGrace(Step* step) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void WakeAt(int64_t at_ms, Step* step) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Answer(absl::StatusOr<WrittenBlob> result, Step* step) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void OutlastBusyNodes(const PlacementGroup& group, uint32_t durable)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Not OK: the write has to end without success, and why.
  absl::Status WhyGiveUp(const PlacementGroup* group) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Targets that have no room, and not this blob either.
  uint32_t WithoutRoom(const PlacementGroup& group) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Forgets what is durable on nodes that the map has replaced since.
  uint32_t DurableMask(const PlacementGroup& group) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void OnPut(uint32_t target, const absl::Status& status);

  // Constant.
  const std::shared_ptr<ClientContext> context_;
  const BlobId id_;
  const Requester requester_;
  const CodeSpec* const spec_;
  const uint32_t length_;
  const int64_t started_ms_ = NowMs();
  const int64_t full_deadline_ms_;  // for nodes that are down, where others are full

  Mutex mu_;
  int64_t deadline_ms_ ABSL_GUARDED_BY(mu_);
  bool admitted_ ABSL_GUARDED_BY(mu_) = false;
  BufferList bytes_ ABSL_GUARDED_BY(mu_);                     // until admitted
  std::vector<BufferList> fragments_ ABSL_GUARDED_BY(mu_);    // from then until answered
  std::array<Slot, kMaxTargets> slots_ ABSL_GUARDED_BY(mu_);  // by target
  Done done_ ABSL_GUARDED_BY(mu_);                            // until answered
  bool answered_ ABSL_GUARDED_BY(mu_) = false;
  bool to_forget_ ABSL_GUARDED_BY(mu_) = false;  // since a failure, if anything was sent
  int in_flight_ ABSL_GUARDED_BY(mu_) = 0;
  int64_t wake_at_ms_ ABSL_GUARDED_BY(mu_) = INT64_MAX;
  int64_t grace_until_ms_ ABSL_GUARDED_BY(mu_) = 0;  // set when the quorum is there
  absl::Status fatal_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::datastore
