// Access keys by their ids, as the metadata service has them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "common/clock.h"
#include "common/crypto/sealing_key.h"
#include "common/mutex.h"
#include "metadata/client/record_store.h"
#include "proto/efs.pb.h"

namespace openefs::control {

class AccessKeys {
 public:
  using Key = std::shared_ptr<const pb::EfsAccessKey>;

  // For how long an answer is used again. A key that is disabled or removed opens nothing after it.
  static constexpr int64_t kFreshMs = 1'000;

  // `root_key` opens secrets; null: there is none.
  AccessKeys(metadata::RecordStore* records, const Clock* clock, const SealingKey* root_key)
      : records_(records), clock_(clock), root_key_(root_key) {}

  // With its secret as it is. Null: there is no such key, or it is disabled. Statuses are those of
  // RecordStore::Read and metadata::SecretOf. Blocks; any thread.
  absl::StatusOr<Key> Find(const std::string& id);

 private:
  // More than all that are in use in a second, and as many ids that nobody has: somebody who tries
  // many makes it forget those alone.
  static constexpr size_t kMaxRemembered = 1'000;

  struct Answer {
    Key key;
    int64_t until_ms = 0;  // monotonic
  };

  metadata::RecordStore* const records_;
  const Clock* const clock_;
  const SealingKey* const root_key_;

  Mutex mu_;
  absl::flat_hash_map<std::string, Answer> known_ ABSL_GUARDED_BY(mu_);
  absl::flat_hash_map<std::string, Answer> unknown_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::control
