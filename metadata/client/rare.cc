#include "metadata/client/rare.h"

#include <algorithm>

#include "metadata/contract/operation_properties.h"

namespace openefs::metadata {

bool IsRare(const pb::SegmentRequest& request) {
  return std::ranges::all_of(request.operations(), [](const pb::Operation& operation) {
    return PropertiesOf(operation).route == OperationProperties::Route::kRare;
  });
}

}  // namespace openefs::metadata
