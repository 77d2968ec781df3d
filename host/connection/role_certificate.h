// Files of certificates beside a role's configuration.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "common/config/role_config.h"
#include "common/tls/identity.h"

namespace openefs {

tls::Identity IdentityOf(const RoleConfig& config);

// Names two files below certificates/ beside the configuration, unless `config` names some, and
// writes them. `credential` is a key with its certificate. Errors are one line.
absl::Status InstallCertificate(const std::string& credential, const std::string& authority,
                                const std::string& config_path, RoleConfig* config);

// The same with a new certificate that the root key of `root_key_file` signs, which takes no
// cluster that runs. FAILED_PRECONDITION: `config` has no node_id. Other errors as
// InstallCertificate's and ReadRootKey's.
absl::Status MakeFirstCertificates(const std::string& root_key_file, const std::string& config_path,
                                   RoleConfig* config);

}  // namespace openefs
