// What a new role learns from its enrolment.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "common/config/role_config.h"
#include "control/cluster/enrolment/enrol.h"

namespace openefs {

// Puts the cluster and the role's id into `config`, and installs its certificate beside
// `config_path`, which it does not write. Errors as InstallCertificate's.
absl::Status ApplyEnrolment(const control::Enrolled& cluster, const control::EnrolledRole& given,
                            const std::string& config_path, RoleConfig* config);

}  // namespace openefs
