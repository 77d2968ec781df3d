#include "control/api/backup/actions.h"
#include "control/api/backup/tags.h"

namespace openefs::control::backup {

ApiResult TagResource(const Call& call) {
  return EditTags(call,
                  [&](TagMap& tags) { return MergeTags(call, call.input.Map("Tags"), tags); });
}

}  // namespace openefs::control::backup
