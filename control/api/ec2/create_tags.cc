#include "control/api/ec2/actions.h"
#include "control/api/ec2/group_tags.h"

namespace openefs::control::ec2 {

QueryResult CreateTags(const QueryCall& call) {
  const std::vector<Form> tags = call.form.Parts("Tag");
  return ChangeTagged(call, [&](Tags* to) { return AddTags(call, tags, to); });
}

}  // namespace openefs::control::ec2
