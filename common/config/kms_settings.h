// Another KMS that takes the place of the cluster's own (docs/operators/keys.md): where it is, and
// who this cluster is to it.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"

namespace openefs {

struct KmsSettings {
  std::string endpoint;  // "https://kms.eu-central-1.amazonaws.com", that of AWS if left out
  std::string region;    // for which requests are signed; required
  std::string key;       // for file systems that name none: id, ARN or alias; required
  std::string ca_file;   // PEM: who may have signed its certificate; empty: whom the system trusts
  // As AWS's own programs have it. Empty: what their environment variables say, and then the usual
  // file.
  std::string credentials_file;
  std::string profile;  // in that file; empty: AWS_PROFILE or "default"
  // How often it is asked whether a key may still be used.
  int64_t check_seconds = 20;
};

// By the names of the members. INVALID_ARGUMENT: one line that names the setting and the rule.
absl::StatusOr<KmsSettings> ReadKmsSettings(
    const std::vector<std::pair<std::string, std::string>>& settings);
// "region=eu-central-1,key=alias/files"
absl::StatusOr<KmsSettings> ParseKmsSettings(const std::string& text);

// As ReadKmsSettings takes them, without those that are empty.
std::vector<std::pair<std::string, std::string>> ListKmsSettings(const KmsSettings& settings);

}  // namespace openefs
