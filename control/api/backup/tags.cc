#include "control/api/backup/tags.h"

#include <map>
#include <optional>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "control/api/backup/errors.h"
#include "control/api/backup/resources.h"
#include "control/backup/service/record_keys.h"
#include "control/web/http/text.h"

namespace openefs::control::backup {
namespace {

constexpr size_t kMaxTagKeyBytes = 128;
// A job's record holds them together with its checkpoint.
constexpr size_t kMaxTagBytes = 20'000;

// Calls `visit` with the key of the resource that `arn` names, and with its record if there is one.
template <typename Visit>
auto VisitTagged(const Call& call, const std::string& arn, const Visit& visit) {
  if (const std::string name = NameIn(call, kVaultType, arn); !name.empty()) {
    const std::string key = KeyOf(call, backup_keys::kVaults, name);
    return visit(key, call.records.Find<pb::BackupVault>(key));
  }
  if (const std::string id = NameIn(call, kPlanType, arn); !id.empty()) {
    const std::string key = KeyOf(call, backup_keys::kPlans, id);
    return visit(key, call.records.Find<pb::BackupPlan>(key));
  }
  const std::string key = KeyOf(call, backup_keys::kPoints, NameIn(call, kPointType, arn));
  return visit(key, call.records.Find<pb::RecoveryPoint>(key));
}

}  // namespace

std::optional<ApiError> MergeTags(const Call& call, const std::map<std::string, std::string>& added,
                                  TagMap& tags) {
  for (const auto& [key, value] : added) {
    if (key.empty() || key.size() > kMaxTagKeyBytes || HasControlCharacters(key) ||
        absl::StartsWithIgnoreCase(key, "aws:")) {
      return InvalidParameter(absl::StrCat("A tag key must have 1 to ", kMaxTagKeyBytes,
                                           " bytes, no control characters and no prefix aws:."));
    }
    tags[key] = value;
  }
  if (tags.size() > call.services.limits.tags)
    return LimitExceeded(call.services.limits.tags, "tags per resource");
  size_t bytes = 0;
  for (const auto& [key, value] : tags) bytes += key.size() + value.size();
  if (bytes > kMaxTagBytes) return LimitExceeded(kMaxTagBytes, "bytes of tags per resource");
  return std::nullopt;
}

std::optional<TagMap> FindTagsOf(const Call& call, const std::string& arn) {
  return VisitTagged(call, arn,
                     [](const std::string&, const auto& resource) -> std::optional<TagMap> {
                       if (!resource) return std::nullopt;
                       return resource->tags();
                     });
}

ApiResult EditTags(const Call& call, TagEdit edit) {
  const std::string arn = call.input.Text("ResourceArn");
  return VisitTagged(call, arn, [&](const std::string& key, auto resource) -> ApiResult {
    if (!resource) return NotFound("Resource", arn);
    if (auto error = edit(*resource->mutable_tags())) return *error;
    call.records.Put(key, *resource);
    return efs::Reply(200, {});
  });
}

}  // namespace openefs::control::backup
