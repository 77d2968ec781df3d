// Tells a client when a lock that it waits for is free (CB_NOTIFY_LOCK, RFC 8881 20.11). Otherwise
// Linux asks again after ever longer sleeps.
//
//   LOCK is denied -> Add -> a check finds the lock in the way -> the watch reports its change
//     -> a check finds the range free -> CB_NOTIFY_LOCK -> the client sends its LOCK again
//
// However many wait in a file system (lock_queues.h), the leader holds one call for them, the
// watch, and gets a few checks at a time. A notice reserves nothing, and a lost one costs Linux up
// to 30 s.
#pragma once

#include <memory>

#include "server/nfs4/lock_queues.h"
#include "server/nfs4/services.h"
#include "server/nfs4/session_table.h"
#include "server/rpc/io_pool.h"

namespace openefs::nfs4 {

class LockNotifier {
 public:
  // Both outlive it. It runs on the first thread of `io`.
  LockNotifier(Services* services, rpc::IoPool* io);
  // Waits for what is under way, as Recaller does.
  ~LockNotifier();

  // Any thread.
  void Add(LockWaiter waiter);
  void Stop();

 private:
  class Impl;
  const std::unique_ptr<Impl> impl_;
};

}  // namespace openefs::nfs4
