// A second place for the entries of a node's log. It is written at the same time as the log, and
// nothing is acknowledged before both are done.
#pragma once

#include "absl/types/span.h"
#include "replication/log/log_store.h"

namespace openefs::replication {

// The log's writer calls both, in turn.
class LogCopy {
 public:
  virtual ~LogCopy() = default;

  // Before `writes` go to the node's own disk. It must not wait.
  virtual void Begin(absl::Span<const GroupWrite> writes) = 0;
  // Once they are durable there. It returns when the copy has them too, or has been given up.
  virtual void Finish() = 0;
};

}  // namespace openefs::replication
