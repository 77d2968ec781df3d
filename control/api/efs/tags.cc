#include "control/api/efs/tags.h"

#include <algorithm>
#include <set>
#include <utility>
#include <variant>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "control/api/efs/describe.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/listing.h"
#include "control/api/efs/names.h"
#include "control/api/efs/quota_tags.h"
#include "control/api/efs/resources.h"
#include "control/api/protocol/page_marker.h"

namespace openefs::control::efs {
namespace {

bool IsAccessPoint(const std::string& id_or_arn) { return absl::StrContains(id_or_arn, "fsap-"); }

template <typename Resource>
std::optional<ApiError> ChangeTagsOf(const Call& call, Resource resource, TagChange change) {
  if (auto error = change(call, resource.mutable_tags())) return error;
  Store(call, resource);
  if constexpr (std::is_same_v<Resource, pb::EfsAccessPoint>)
    ApplyQuotaTagsAfterCommit(call, resource);
  return std::nullopt;
}

std::optional<ApiError> RefuseOverwriting(const Call& call, const Tags& tags, const Input& added) {
  const auto found = std::ranges::find(tags, added.Text("Key"), &pb::EfsTag::key);
  if (!call.input.Flag("KeepExisting") || found == tags.end() ||
      found->value() == added.Text("Value")) {
    return std::nullopt;
  }
  return ApiError{
      409,
      "TagExists",
      absl::StrCat("The tag '", found->key(), "' exists, with the value '", found->value(), "'."),
      {}};
}

std::variant<Tags, ApiError> FindTags(const Call& call, const std::string& id) {
  if (IsAccessPoint(id)) {
    const auto access_point = FindAccessPoint(call, id);
    if (!access_point) return AccessPointNotFound(id);
    return access_point->tags();
  }
  const auto file_system = FindFileSystem(call, id);
  if (!file_system) return FileSystemNotFound(id);
  return file_system->tags();
}

}  // namespace

void PutTag(Tags* tags, const std::string& key, const std::string& value) {
  const auto found = std::find_if(tags->begin(), tags->end(),
                                  [&](const pb::EfsTag& tag) { return tag.key() == key; });
  pb::EfsTag* tag = found == tags->end() ? tags->Add() : &*found;
  tag->set_key(key);
  tag->set_value(value);
}

std::optional<ApiError> AddTags(const Call& call, Tags* tags) {
  const uint32_t most = call.services.limits.tags;
  const ApiError too_many =
      BadRequest(absl::StrCat("A resource has at most ", most, " tags; Tags would exceed that."));
  const std::vector<Input> added = call.input.Parts("Tags");
  if (added.size() > most) return too_many;
  std::set<std::string> keys;
  for (const Input& input : added) {
    const std::string key = input.Text("Key");
    if (!keys.insert(key).second) return BadRequest("Tags has the key '" + key + "' twice.");
    if (auto error = CheckQuotaTag(key, input.Text("Value"))) return error;
    if (auto error = RefuseOverwriting(call, *tags, input)) return error;
    PutTag(tags, key, input.Text("Value"));
  }
  if (static_cast<uint32_t>(tags->size()) > most) return too_many;
  return std::nullopt;
}

std::optional<ApiError> RemoveTags(const Call& call, Tags* tags) {
  const std::vector<std::string> keys = call.input.Texts("TagKeys");
  const auto is_named = [&](const pb::EfsTag& tag) {
    return std::find(keys.begin(), keys.end(), tag.key()) != keys.end();
  };
  tags->erase(std::remove_if(tags->begin(), tags->end(), is_named), tags->end());
  return std::nullopt;
}

std::optional<ApiError> ChangeTags(const Call& call, const std::string& id, TagChange change) {
  if (IsAccessPoint(id)) {
    auto access_point = FindAccessPoint(call, id);
    if (!access_point) return AccessPointNotFound(id);
    return ChangeTagsOf(call, *std::move(access_point), change);
  }
  auto file_system = FindFileSystem(call, id);
  if (!file_system) return FileSystemNotFound(id);
  if (auto error = RefuseUsedName(call, file_system->id())) return error;
  return ChangeTagsOf(call, *std::move(file_system), change);
}

ApiResult ListTags(const Call& call, const std::string& id, const TagListNames& names) {
  auto found = FindTags(call, id);
  if (auto* error = std::get_if<ApiError>(&found)) return std::move(*error);
  const Tags& tags = std::get<Tags>(found);
  // A marker is the number of tags before the page.
  const uint32_t most = call.services.limits.tags;
  const PageWanted wanted = WantedPage(call, names.marker, names.limit, most, most);
  int begin = 0;
  if (!wanted.marker.empty() && (!absl::SimpleAtoi(wanted.marker, &begin) || begin < 1 ||
                                 begin >= std::max<int64_t>(most, tags.size()))) {
    return InvalidMarker(names.marker);
  }
  begin = std::clamp(begin, 0, tags.size());
  const int end = std::min<int64_t>(tags.size(), int64_t{begin} + wanted.limit);
  boost::json::object body = {{"Tags", Describe(Tags(tags.begin() + begin, tags.begin() + end))}};
  if (call.input.Has("Marker")) body["Marker"] = wanted.marker;
  if (end < tags.size()) body[names.next] = absl::StrCat(end);
  return Reply(200, std::move(body));
}

}  // namespace openefs::control::efs
