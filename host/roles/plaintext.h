// Configurations of release 4417d8a name no certificate, no root key and no `allow_plaintext`. Such
// a role may start only on evidence that its cluster exists and was never encrypted.
#pragma once

#include "common/config/role_config.h"

namespace openefs::cli::legacy {

// False for any file that has a newer key. A metadata node goes by its own store. Every other
// role, and an empty metadata node, asks the metadata nodes: with TLS they answer no plaintext
// call.
bool IsOfPlaintextCluster(const RoleConfig& config);

// The same for a role that is starting, perhaps before the metadata nodes. It waits up to a minute
// for them or for a shutdown signal, and logs a warning if it returns true.
bool AwaitPlaintextCluster(const RoleConfig& config);

}  // namespace openefs::cli::legacy
