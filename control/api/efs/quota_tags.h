// The API's part in the quotas that tags define (control/file_systems/quotas/quota_tags.h).
#pragma once

#include <optional>
#include <string>

#include "control/api/efs/call.h"
#include "proto/efs.pb.h"

namespace openefs::control::efs {

// BadRequest: it is a quota tag with an invalid limit.
std::optional<ApiError> CheckQuotaTag(const std::string& key, const std::string& value);

// Sets the quota of an access point with quota tags, once the request's records are stored.
void ApplyQuotaTagsAfterCommit(const Call& call, const pb::EfsAccessPoint& access_point);

}  // namespace openefs::control::efs
