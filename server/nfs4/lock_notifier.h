// Tells a client when a lock that it waits for is free (CB_NOTIFY_LOCK, RFC 8881 20.11). Otherwise
// Linux asks again after ever longer sleeps.
//
//   LOCK is denied -> Add -> long poll at the leader of the file's group, until the lock is free
//     -> CB_NOTIFY_LOCK -> the client sends its LOCK again
//
// Waiters for the same range form a queue, and only the first is polled for. So a release wakes one
// waiter of each front-end. A notice reserves nothing, and a lost one costs Linux up to 30 s.
#pragma once

#include <memory>
#include <string>

#include "proto/metadata.pb.h"
#include "server/nfs4/services.h"
#include "server/nfs4/session_table.h"
#include "server/rpc/io_pool.h"

namespace openefs::nfs4 {

struct LockWaiter {
  std::shared_ptr<Session> session;
  pb::PollLock request;
  // As the client knows the file and itself.
  std::string handle;
  uint64_t wire_client_id = 0;
};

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
