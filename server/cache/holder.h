// A front-end's leases in one file system, and its side of the protocol (proto/inode_lease.proto).
// It makes requests and takes their responses; the cache sends them.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "absl/status/statusor.h"
#include "proto/metadata.pb.h"
#include "server/cache/client_opens.h"
#include "server/cache/held_blocks.h"

namespace openefs::cache {

class Holder {
 public:
  using Response = absl::StatusOr<std::unique_ptr<pb::SegmentResponse>>;
  struct Call {
    std::unique_ptr<pb::SegmentRequest> request;  // null: none is due
    uint64_t tenure = 0;                          // responses to an earlier one are ignored
    int64_t sent_ms = 0;
  };

  // `group` is for a sender that does not route by file system.
  Holder(SharedState* shared, FileSystemId fs, GroupId group)
      : shared_(*shared), fs_(fs), group_(group), blocks_(shared), opens_(shared) {}

  HeldBlocks& blocks() { return blocks_; }
  const HeldBlocks& blocks() const { return blocks_; }
  ClientOpens& opens() { return opens_; }
  const ClientOpens& opens() const { return opens_; }

  // Whether the leases have been renewed until now. They are kept through a gap, because the next
  // renewal succeeds only if the group has kept them too.
  bool IsValid(int64_t now_ms) const;
  pb::LeasedRead NextRead(int64_t now_ms) const;
  // The zone's replica has not answered.
  void AvoidReplica(int64_t now_ms) { shared_.BackOff(&replica_backoff_, now_ms); }

  // One change and one watch are in flight at most. After a failure they wait for Tend.
  Call NextChange(int64_t now_ms);
  void OnChanged(const Call& call, const Response& response, int64_t now_ms);
  Call NextWatch(int64_t now_ms);
  void OnWatched(const Call& call, const Response& response, int64_t now_ms);

  void Tend(int64_t now_ms);
  // Returns everything with the next change, and for good.
  void Stop() { is_stopping_ = true; }
  bool has_left() const { return id_ == 0 && !change_.has_value(); }
  bool IsIdle() const { return has_left() && blocks_.IsIdle() && opens_.empty(); }

 private:
  enum class Progress { kReady, kInFlight, kFailed };

  std::optional<pb::ChangeLeases> MakeChange(int64_t now_ms);
  Call MakeCall(int64_t now_ms) const;
  void TakeRecalls(const pb::LeaseRecallsResult& recalls, int64_t now_ms);
  void EndTenure(int64_t now_ms);

  SharedState& shared_;
  const FileSystemId fs_;
  const GroupId group_;
  HeldBlocks blocks_;
  ClientOpens opens_;
  Cooldown backoff_;  // before the next tenure
  Cooldown replica_backoff_;
  bool is_stopping_ = false;

  // Of this tenure.
  uint64_t tenure_ = shared_.random.Next64();
  uint64_t id_ = 0;                         // 0: the group has not made the holder yet
  uint64_t sequence_ = 0;                   // of the last change that was answered
  std::optional<pb::ChangeLeases> change_;  // not answered yet
  Progress change_progress_ = Progress::kReady;
  Progress watch_progress_ = Progress::kReady;
  bool must_leave_ = false;
  uint64_t known_recalls_ = 0;
  uint32_t lease_ms_ = 0;
  int64_t valid_until_ms_ = INT64_MIN;
  NodeId near_replica_ = 0;
};

}  // namespace openefs::cache
