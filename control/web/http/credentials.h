// Who this cluster is to AWS, or to whoever speaks as AWS does.
#pragma once

#include "absl/status/statusor.h"
#include "common/config/kms_settings.h"
#include "control/web/http/signature.h"

namespace openefs::control {

// Reads only `credentials_file` if the settings name one. Otherwise follows botocore's order: the
// environment (unless the settings name a profile), ~/.aws/credentials, ~/.aws/config. Files are
// read each time, because another program may renew them.
// NOT_FOUND: no identity is configured there. Any other error: one is configured but unusable, and
// the machine's role must not take its place.
absl::StatusOr<Credentials> FindCredentials(const KmsSettings& settings);

// As the AWS CLI: AWS_REGION, AWS_DEFAULT_REGION, then the profile, which the environment chooses
// if `profile` is empty. Returns an empty string if no region is configured.
absl::StatusOr<std::string> FindAwsRegion(const std::string& profile);

}  // namespace openefs::control
