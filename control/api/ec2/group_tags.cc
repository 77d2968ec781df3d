#include "control/api/ec2/group_tags.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "control/web/http/xml.h"

namespace openefs::control::ec2 {
namespace {

constexpr size_t kMaxKeyBytes = 512;  // of 128 characters
constexpr size_t kMaxValueBytes = 1'024;

pb::EfsTag* FindOrAdd(Tags* tags, const std::string& key) {
  const auto found = std::find_if(tags->begin(), tags->end(),
                                  [&](const pb::EfsTag& tag) { return tag.key() == key; });
  return found == tags->end() ? tags->Add() : &*found;
}

}  // namespace

std::optional<ApiError> AddTags(const QueryCall& call, const std::vector<Form>& tags, Tags* to) {
  const size_t most = call.services.limits.tags;
  const ApiError too_many = {
      400, "TagLimitExceeded", absl::StrCat("A resource has at most ", most, " tags"), {}};
  if (tags.size() > most) return too_many;
  for (const Form& added : tags) {
    const std::string key = added.Text("Key");
    const std::string value = added.Text("Value");
    if (key.empty() || key.size() > kMaxKeyBytes || value.size() > kMaxValueBytes) {
      return ApiError{400, "InvalidParameterValue", "Tag keys or values are too long or empty", {}};
    }
    pb::EfsTag* tag = FindOrAdd(to, key);
    tag->set_key(key);
    tag->set_value(value);
  }
  if (static_cast<size_t>(to->size()) > most) return too_many;
  return std::nullopt;
}

std::vector<Form> SpecifiedTags(const Form& form) {
  std::vector<Form> tags;
  for (const Form& specification : form.Parts("TagSpecification")) {
    for (const Form& tag : specification.Parts("Tag")) tags.push_back(tag);
  }
  return tags;
}

QueryResult ChangeTagged(const QueryCall& call,
                         absl::FunctionRef<std::optional<ApiError>(Tags* tags)> change) {
  const std::vector<std::string> ids = call.form.Texts("ResourceId");
  if (ids.empty() || ids.size() > kMaxTaggedResources) {
    return ApiError{400, "InvalidParameterValue", "ResourceId must list 1 to 32 resources", {}};
  }
  TaggedResources resources(call);
  for (const std::string& id : ids) {
    Tags* tags = resources.Find(id);
    if (tags == nullptr) return ApiError{400, "InvalidID", "The ID '" + id + "' is not valid", {}};
    if (auto error = change(tags)) return *error;
  }
  resources.Store();
  return XmlText("return", "true");
}

}  // namespace openefs::control::ec2
