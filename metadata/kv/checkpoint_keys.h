// How a checkpoint gets from one node's key to another's. Its tables are links to those of the
// store, so the sender cannot change their heads. It adds a list of the files' keys, sealed by the
// root key, and the receiver writes those into the heads, sealed by its own. No file is encrypted
// anew.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "common/crypto/node_key.h"

namespace openefs::metadata {

// Adds the list to the checkpoint in `directory`.
absl::Status ExportFileKeys(const std::string& directory, const SealingKey& node_key,
                            const SealingKey& root_key);

// Whether ImportFileKeys would write to the files of this checkpoint.
bool HasExportedKeys(const std::string& directory);

// Whether `path` is the name of such a list, and whether `root_key` has sealed it. Errors are those
// of ReadSmallFile.
bool IsListOfKeys(const std::string& path);
absl::StatusOr<bool> IsListSealedBy(const std::string& path, const SealingKey& root_key);

// Makes the files this node's, and removes the list. With the list it can be done again, also after
// a crash has torn a head. FAILED_PRECONDITION: the list needs another root key than `node_key`
// (null: none) has among its older keys. DATA_LOSS: the list is damaged.
absl::Status ImportFileKeys(const std::string& directory, const SealingKey* node_key);

}  // namespace openefs::metadata
