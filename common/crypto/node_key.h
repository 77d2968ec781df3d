// The key of one metadata node. It seals the keys of the node's files (file_key.h), and never
// leaves the node: it is random, and lies in the file `node-key` of its directory, sealed by the
// root key. A change of the root key brings a new one, so that the old root key opens nothing that
// is new.
#pragma once

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/crypto/root_key.h"
#include "common/crypto/sealing_key.h"

namespace openefs {

// Its older keys are the node's earlier ones and the root keys, which seal the files of a node that
// has none yet. Null: files are plain.
using NodeKeyPtr = std::shared_ptr<const SealingKey>;

bool HasNodeKey(const std::string& directory);

// Makes one, durably, unless the root key that seals has sealed one. Errors as LoadNodeKey's and
// WriteFileDurably's.
absl::Status MakeNodeKey(const std::string& directory, const SealingKey& root_key);

// `root_key` itself where the directory has none. Changes nothing. FAILED_PRECONDITION, in one
// line: the root key does not open it.
absl::StatusOr<NodeKeyPtr> LoadNodeKey(const std::string& directory, const RootKeyPtr& root_key);

}  // namespace openefs
