// CloudTrail's LookupEvents, which reads the audit log. It uses the same protocol as KMS.
#pragma once

#include <string>

#include "control/core/resources/action.h"

namespace openefs::control::cloudtrail {

inline constexpr char kService[] = "cloudtrail";

// `target` is the header X-Amz-Target.
bool IsLookupEvents(const std::string& target);

// Administrators get the events of all accounts, and tenants their own.
ApiResult LookupEvents(const ApiRequest& request);

}  // namespace openefs::control::cloudtrail
