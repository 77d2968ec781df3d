#include <utility>

#include "absl/strings/str_cat.h"
#include "control/api/openefs/actions.h"
#include "control/api/openefs/front_ends.h"
#include "control/core/resources/metadata_error.h"

namespace openefs::control::api {
namespace {

// Numbers count from the start of the front-end; whoever wants rates asks twice.
boost::json::object Describe(const pb::FrontEnd& front_end) {
  const pb::FrontEndLoad& load = front_end.load();
  return {{"FrontEndId", absl::StrCat(absl::Hex(front_end.id(), absl::kZeroPad16))},
          {"AvailabilityZoneName", front_end.az()},
          {"Host", front_end.host()},
          {"Connections", load.connections()},
          {"Requests", load.requests()},
          {"RequestMicroseconds", load.request_us()},
          {"ReadBytes", load.read_bytes()},
          {"WrittenBytes", load.written_bytes()}};
}

}  // namespace

ApiResult DescribeFrontEnds(const efs::Call& call) {
  if (auto refused = RefuseOthers(call.caller)) return *std::move(refused);
  const auto known = ListFrontEnds(call.services);
  if (!known.ok()) return ErrorOf(known.status());
  boost::json::array front_ends;
  for (const pb::FrontEnd& front_end : known->front_ends()) {
    front_ends.push_back(Describe(front_end));
  }
  return efs::Reply(200, {{"Complete", known->complete()}, {"FrontEnds", std::move(front_ends)}});
}

}  // namespace openefs::control::api
