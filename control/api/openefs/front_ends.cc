#include "control/api/openefs/front_ends.h"

#include <utility>
#include "control/core/records/system_client.h"

namespace openefs::control::api {

absl::StatusOr<pb::FrontEndsResult> ListFrontEnds(const ApiServices& services) {
  pb::Operation list;
  list.mutable_list_front_ends();
  auto result =
      Execute(services.metadata, kSystemGroup, std::move(list), {.timeout_ms = kApiPatienceMs});
  if (result.ok()) return std::move(*result->mutable_front_ends());
  return result.status();
}

}  // namespace openefs::control::api
