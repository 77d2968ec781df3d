// Leader completeness (Raft paper, figure 3): what is committed is in the logs of all later
// leaders.
#pragma once

#include "replication/raft/raft.h"
#include "tests/sim/checkers/committed_log.h"

namespace openefs::sim {

// Of a core that has begun to lead. Entries up to `due` were committed in its term or before. It
// may hear of its election late, when a later term has committed an old entry that it lacks (figure
// 8).
void CheckLeaderCompleteness(const replication::raft::Raft& leader, const CommittedLog& committed,
                             uint64_t due);

}  // namespace openefs::sim
