#include <string>

#include "control/api/backup/actions.h"
#include "control/api/backup/describe.h"
#include "control/api/backup/errors.h"
#include "control/api/backup/tags.h"

namespace openefs::control::backup {

ApiResult ListTags(const Call& call) {
  const std::string arn = call.input.Text("ResourceArn");
  const auto tags = FindTagsOf(call, arn);
  if (!tags) return NotFound("Resource", arn);
  return Reply(200, {{"Tags", DescribeTags(*tags)}});
}

}  // namespace openefs::control::backup
