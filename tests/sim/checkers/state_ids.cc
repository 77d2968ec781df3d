#include "tests/sim/checkers/state_ids.h"

#include "tests/sim/kernel/violation.h"

namespace openefs::sim {

void StateIds::Acknowledged(const pb::SegmentRequest& request,
                            const pb::SegmentResponse& response) {
  for (int i = 0; i < response.results_size(); ++i) {
    if (!response.results(i).has_open() || response.results(i).error() != pb::FS_OK) continue;
    const std::pair open(request.operations(i).open().owner().owner(),
                         response.registers().current().inode());
    if (opens_.emplace(response.results(i).open().stateid().other(), open).first->second != open) {
      throw Violation("a stateid is given out a second time: " + response.ShortDebugString());
    }
  }
}

}  // namespace openefs::sim
