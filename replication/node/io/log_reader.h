// LogReader: a thread that reads old entries from disk for followers that are far behind, so that
// neither the event loop nor the log writer waits for it.
#pragma once

#include "common/worker_pool.h"
#include "replication/log/log_store.h"
#include "replication/node/io/inbox.h"

namespace openefs::replication {

class LogReader {
 public:
  LogReader(const LogStore* store, Inbox* inbox) : store_(store), inbox_(inbox) {}

  // The answer comes to the inbox; without entries if they could not be read. The core asks for one
  // read per follower at a time, which bounds the queue.
  void Submit(ReadEntries read);
  void Stop() { thread_.Stop(); }

 private:
  void Carry(ReadEntries read) const;

  const LogStore* const store_;
  Inbox* const inbox_;
  WorkerPool thread_{1, SIZE_MAX};
};

}  // namespace openefs::replication
