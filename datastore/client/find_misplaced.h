// Looks for fragments of a blob on nodes that have no slot for them. The slots of a node that is
// down for long move on, also without the fragments that could not be rebuilt.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "absl/functional/any_invocable.h"
#include "datastore/client/placement.h"

namespace openefs::datastore {

// Whether a failed Get says that the node lacks the fragment, or has it damaged.
inline bool DeniesFragment(const absl::Status& status) {
  return absl::IsNotFound(status) || absl::IsDataLoss(status) || absl::IsOutOfRange(status);
}

struct MisplacedFragments {
  std::map<uint32_t, NodeId> holders;  // by fragment
  std::set<NodeId> unheard;            // may have more, but are down or have failed
};

// Asks every node that can ever have been in `group` for every fragment. `done` runs once,
// on any thread, possibly inside the call.
void FindMisplacedFragments(const PlacementGroup& group, BlobId blob, const Requester& requester,
                            absl::AnyInvocable<void(MisplacedFragments)> done);

}  // namespace openefs::datastore
