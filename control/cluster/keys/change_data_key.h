// Gives a file system another data key. New data is encrypted with it from then on; what is there
// is written anew in the background (control/file_systems/lifecycle/rewrite_old_data.cc).
#pragma once

#include <string>

#include "absl/status/status.h"
#include "common/crypto/sealing_key.h"
#include "control/core/records/draft.h"
#include "metadata/secrets/key_service.h"

namespace openefs::control {

// One line says why not. NOT_FOUND: the account has no such file system. FAILED_PRECONDITION: it is
// not encrypted, its master key cannot be used, or it has had 256 keys. Otherwise as the record
// store. `outside_kms` may be null. Blocks.
absl::Status ChangeDataKey(Draft& draft, metadata::MetadataClient& metadata,
                           const SealingKey& root_key, metadata::KeyService* outside_kms,
                           const std::string& account, const std::string& file_system);

}  // namespace openefs::control
