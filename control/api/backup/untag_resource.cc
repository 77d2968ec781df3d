#include <optional>
#include <string>

#include "control/api/backup/actions.h"
#include "control/api/backup/tags.h"

namespace openefs::control::backup {

ApiResult UntagResource(const Call& call) {
  return EditTags(call, [&](TagMap& tags) -> std::optional<ApiError> {
    for (const std::string& key : call.input.Texts("TagKeyList")) tags.erase(key);
    return std::nullopt;
  });
}

}  // namespace openefs::control::backup
