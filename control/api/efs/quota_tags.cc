#include "control/api/efs/quota_tags.h"

#include "absl/strings/str_cat.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"
#include "control/file_systems/quotas/quota_tags.h"
#include "control/file_systems/quotas/quota_text.h"

namespace openefs::control::efs {

std::optional<ApiError> CheckQuotaTag(const std::string& key, const std::string& value) {
  if (!IsQuotaTag(key)) return std::nullopt;
  const auto limit = key == kQuotaBytesTag ? ParseByteLimit(value) : ParseFileLimit(value);
  if (limit.ok()) return std::nullopt;
  return BadRequest(absl::StrCat("The tag ", key, " is invalid: ", limit.status().message(), "."));
}

void ApplyQuotaTagsAfterCommit(const Call& call, const pb::EfsAccessPoint& access_point) {
  if (!AnyPositive(LimitOfTags(access_point.tags()))) return;
  const auto file_system = FindFileSystem(call, access_point.file_system());
  if (!file_system) return;
  call.records.AfterCommit(
      [client = &call.services.metadata, fs = file_system->fs_id(), access_point] {
        ApplyQuotaTags(*client, fs, access_point).IgnoreError();  // the job tries again
      });
}

}  // namespace openefs::control::efs
