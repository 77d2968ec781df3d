#include "metadata/client/repeatable.h"

#include <algorithm>

#include "metadata/contract/operation_properties.h"

namespace openefs::metadata {
namespace {

bool Repeatable(const pb::Operation& operation) {
  using Effect = OperationProperties::Effect;
  const Effect effect = PropertiesOf(operation).effect;
  if (effect == Effect::kIfNamed) return !operation.create_file_system().name().empty();
  return effect != Effect::kOnce;
}

}  // namespace

bool MayRepeat(const pb::SegmentRequest& request) {
  return request.has_slot() ||
         std::all_of(request.operations().begin(), request.operations().end(), Repeatable);
}

}  // namespace openefs::metadata
