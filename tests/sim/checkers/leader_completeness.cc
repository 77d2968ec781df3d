#include "tests/sim/checkers/leader_completeness.h"

#include "absl/strings/str_cat.h"
#include "tests/sim/kernel/violation.h"

namespace openefs::sim {

void CheckLeaderCompleteness(const replication::raft::Raft& leader, const CommittedLog& committed,
                             uint64_t due) {
  const replication::raft::LogView& log = leader.log();
  for (uint64_t i = log.first_index(); i <= due && i <= committed.last_index(); ++i) {
    if (i <= log.last_index() && log.Term(i) == committed.At(i).term) continue;
    throw Violation(absl::StrCat("leader completeness: node ", leader.id(), " leads term ",
                                 leader.term(), " without committed entry ", i, " of term ",
                                 committed.At(i).term));
  }
}

}  // namespace openefs::sim
