// The resources on which policies judge the actions of EC2.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "control/api/auth/permission.h"
#include "control/core/records/draft.h"
#include "control/web/http/form.h"

namespace openefs::control::ec2 {

// Statuses are those of RecordStore::Read.
absl::StatusOr<AccessChecks> AccessChecksOf(const Form& form, const Caller& caller,
                                            const ApiServices& services);

// An action on a security group, with the group's tags. Without an id: on any group.
AccessCheck CheckOnGroup(Draft& records, const Network& network, const std::string& account,
                         const std::string& action, const std::string& id);

}  // namespace openefs::control::ec2
