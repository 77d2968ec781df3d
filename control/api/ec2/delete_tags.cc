#include <algorithm>

#include "control/api/ec2/actions.h"
#include "control/api/ec2/group_tags.h"

namespace openefs::control::ec2 {
namespace {

// By its key, and by its value where the request says one.
bool Names(const Form& named, const pb::EfsTag& tag) {
  return named.Text("Key") == tag.key() &&
         (!named.Has("Value") || named.Text("Value") == tag.value());
}

}  // namespace

QueryResult DeleteTags(const QueryCall& call) {
  const std::vector<Form> named = call.form.Parts("Tag");
  return ChangeTagged(call, [&](Tags* tags) -> std::optional<ApiError> {
    const auto gone = std::remove_if(tags->begin(), tags->end(), [&](const pb::EfsTag& tag) {
      return named.empty() || std::any_of(named.begin(), named.end(),
                                          [&](const Form& one) { return Names(one, tag); });
    });
    tags->erase(gone, tags->end());
    return std::nullopt;
  });
}

}  // namespace openefs::control::ec2
