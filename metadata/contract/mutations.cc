#include "metadata/contract/mutations.h"

#include <algorithm>

#include "metadata/contract/operation_properties.h"

namespace openefs::metadata {

bool IsMutatingKind(pb::Operation::KindCase kind) {
  return PropertiesOf(kind).effect != OperationProperties::Effect::kReads;
}

bool SegmentMutates(const pb::SegmentRequest& request) {
  return std::ranges::any_of(request.operations(), IsMutating);
}

}  // namespace openefs::metadata
