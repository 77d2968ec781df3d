// Which front-ends serve, as they tell themselves: memory of the system group's leader, and nowhere
// else. Those that give their hosts the addresses of mount targets divide them by what it answers
// (docs/internals/front-end.md), people see the rest.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "absl/base/thread_annotations.h"
#include "common/mutex.h"
#include "proto/metadata.pb.h"

namespace openefs::metadata {

// Times are a monotonic clock's milliseconds. Any thread.
class FrontEndTable {
 public:
  // Others take the addresses of a front-end that was silent for so long. It tells of itself every
  // 300 ms, so two messages may be late; and clients shall wait for less than 3 s, also when the
  // leader dies with it.
  static constexpr int64_t kLeaseMs = 1'200;
  // One that holds no addresses tells every two seconds, and nobody takes anything from it.
  static constexpr int64_t kForgetMs = 5'000;
  // Other zones take the addresses of a zone that was silent for so long. By then the kernels there
  // have dropped them, so a front-end that returns announces them again.
  static constexpr int64_t kOrphanedMs = 5'500;
  // Control nodes ask for job leases every ten seconds, so each is heard within this time.
  static constexpr int64_t kControlHeardMs = 15'000;
  // Each of them has 25,000 connections: more than any cluster needs.
  static constexpr size_t kMaxFrontEnds = 1'000;
  // In one list of all front-ends. People see whether there are more by FrontEndLoad.connections.
  static constexpr size_t kMaxListedClients = 5'000;
  static constexpr size_t kMaxListedActivities = 500;  // of each list; some 3 KB each

  // A term begins. For one lease somebody may serve who has not been heard yet.
  void Reset(int64_t now_ms);

  // FS_RESOURCE: there are too many.
  pb::OperationResult Hear(const pb::FrontEndHeartbeat& heartbeat, int64_t now_ms,
                           uint32_t rules = 0);
  pb::OperationResult List(int64_t now_ms, bool with_clients = true);
  // The answer to this front-end's next heartbeat asks for an NFS probe. Unknown ids are ignored.
  void RequestProbe(uint64_t id);
  // A control node has asked for a job lease. Lists report how long ago that was, and the oldest
  // program among those that ask.
  void NoteControlNode(int64_t now_ms, uint32_t known_rules);

 private:
  struct Entry {
    pb::FrontEnd told;
    int64_t until_ms = 0;
    // It has said that it stops. A late copy of an earlier heartbeat must not bring it back.
    bool left = false;
    bool wants_probe = false;
  };

  // Who takes the addresses of a front-end in maintenance: others of its zone, or of another one.
  enum class Successor { kNone, kPeer, kStandby };

  Successor FindSuccessor(const std::string& zone) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void ForgetSilent(int64_t now_ms) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void AddOrphanedZones(const pb::FrontEnd& standby, int64_t now_ms, pb::FrontEndsResult* answer)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void AddLiveZones(pb::FrontEndsResult* answer) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  pb::OperationResult Answer(int64_t now_ms) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  Mutex mu_;
  int64_t reset_ms_ ABSL_GUARDED_BY(mu_) = 0;
  int64_t control_seen_ms_ ABSL_GUARDED_BY(mu_) = 0;
  std::map<uint32_t, int64_t> control_heard_ms_ ABSL_GUARDED_BY(mu_);  // by known rules
  int64_t clients_wanted_until_ms_ ABSL_GUARDED_BY(mu_) = 0;
  std::map<uint64_t, Entry> front_ends_ ABSL_GUARDED_BY(mu_);  // by id
  std::map<std::string, int64_t> zone_heard_ms_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::metadata
