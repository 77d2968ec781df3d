// The root key of the cluster that a subcommand speaks to.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "common/crypto/root_key.h"
#include "host/connection/cluster_connection.h"
#include "metadata/client/record_store.h"

namespace openefs {

// The file that the configuration names, or that of `openefs dev`. "": the location leads to none.
absl::StatusOr<std::string> FindRootKeyFile(const ClusterLocation& location);

// The configuration that leads to the cluster names it. That of `openefs dev` is beside its data
// directory or where OPENEFS_ROOT_KEY_FILE says. Null: the cluster encrypts nothing.
// FAILED_PRECONDITION: it does, and the key is not to be found. DATA_LOSS: the one found is
// another.
absl::StatusOr<RootKeyPtr> FindRootKey(const ClusterLocation& location,
                                       metadata::RecordStore& records);

}  // namespace openefs
