#include "tests/sim/checkers/linearizability.h"

#include "tests/sim/checkers/linearizability_checker.h"
#include "tests/sim/checkers/namespace_model.h"

namespace openefs::sim {

LinearizabilityResult CheckLinearizability(const History& history) {
  return LinearizabilityChecker<NamespaceModel, Operation>(history).Run();
}

}  // namespace openefs::sim
