#include <utility>

#include "control/api/kms/actions.h"
#include "control/api/kms/keys.h"
#include "control/api/kms/page.h"
#include "control/api/protocol/page_marker.h"

namespace openefs::control::kms {

// There are so few that one page has them all; `Limit` has nothing to do.
ApiResult ListResourceTags(const Call& call) {
  if (call.input.Has("Marker")) return InvalidMarker("Marker", "InvalidMarkerException");
  FoundKey found = FindKey(call, call.input.Text("KeyId"));
  if (auto* error = std::get_if<ApiError>(&found)) return std::move(*error);
  boost::json::array tags;
  for (const pb::EfsTag& tag : std::get<pb::KmsKey>(found).tags()) {
    tags.push_back({{"TagKey", tag.key()}, {"TagValue", tag.value()}});
  }
  return Reply(200, PageOf("Tags", std::move(tags), ""));
}

}  // namespace openefs::control::kms
