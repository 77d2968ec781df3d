// The Secrets of a release. They outlive it, and one that exists is never changed.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/crypto/sealing_key.h"
#include "host/connection/remarks.h"
#include "host/kubernetes/api_client.h"

namespace openefs {

// Names of Secrets. Those for backups may be empty.
struct SecretOptions {
  std::string root_key;
  bool generates_root_key = false;
  std::vector<std::string> access_keys;
  std::string recovery_key;
  bool generates_recovery_key = false;
  std::vector<std::string> bucket_keys;  // for backups and for cold data
  std::string copy_namespace;            // of the root key and the recovery key; empty: no copy
};

// Creates those that are missing, and returns the root key. If the release `has_data`, its keys
// come from their copy, and no root key is made. `name` is that of the StatefulSet.
// FAILED_PRECONDITION: the operator must create a Secret.
absl::StatusOr<SealingKey> ProvideSecrets(KubernetesClient& api, const std::string& name,
                                          const SecretOptions& options, bool has_data,
                                          Remarks& remarks);

}  // namespace openefs
