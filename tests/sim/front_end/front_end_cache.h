// The part of a front-end that is not stateless: production's lease cache, behind a table of
// session slots that follows server/nfs4/session_table.cc.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "server/cache/lease_cache.h"
#include "tests/sim/front_end/front_end.h"
#include "tests/sim/node/environment.h"
#include "tests/sim/node/node_clock.h"

namespace openefs::sim {

class FrontEndCache {
 public:
  // It reaches the metadata through `front_end`.
  FrontEndCache(FrontEnd* front_end, Environment* env);

  // The session was created here.
  void NoteSession(const std::string& session_id) { sessions_[session_id].known = true; }
  // A request with a slot. `done` runs at most once.
  void Serve(const Request& request, const FrontEnd::Done& done);

  // A new process begins, which knows nothing.
  void Restart();
  // An orderly stop, and then FrontEnd::Crash.
  void Stop();
  bool stopping() const { return stops_by_ns_ != 0; }
  // The process stands still, and its clock goes on.
  void PauseFor(int64_t ns);

  NodeClock clock;

 private:
  struct Slot {
    uint32_t sequence_id = 0;
    FrontEnd::Done running;  // of the latest copy
    std::shared_ptr<const pb::SegmentResponse> kept;
  };
  struct Session {
    bool known = false;
    int64_t checked_ns = 0;  // when the leader last saw it
    std::map<uint32_t, Slot> slots;
  };

  // Runs `task` unless the process has ended, and not while it is paused.
  void Run(uint64_t incarnation, const std::function<void()>& task);
  void Later(int64_t chance, const std::function<void()>& task);
  void Send(const Request& request, metadata::SegmentCallback done);
  void Share(const Request& request, const FrontEnd::Done& done);
  void Begin(const Request& request, const FrontEnd::Done& done);
  void End(const pb::SegmentRequest& request, const Response& response);
  void Tend();
  // Adds what this process has done to the run's counts.
  void Count() const;

  FrontEnd* const front_end_;
  Environment* const env_;
  uint64_t incarnation_ = 0;
  int64_t paused_until_ns_ = 0;
  int64_t stops_by_ns_ = 0;  // 0: it is not stopping
  std::map<std::string, Session> sessions_;
  std::shared_ptr<cache::LeaseCache> cache_;
};

}  // namespace openefs::sim
