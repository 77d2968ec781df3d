// The record of the bucket for cold classes. The cluster's root key, if there is one, seals its
// secrets.
#pragma once

#include "absl/status/statusor.h"
#include "common/crypto/sealing_key.h"
#include "metadata/client/record_store.h"
#include "proto/bucket.pb.h"

namespace openefs::metadata {

// `root` may be null.
void SealBucketSecrets(const SealingKey* root, const pb::BucketSecrets& secrets,
                       pb::BucketRecord* bucket);

enum class BucketRight { kRead, kWrite };
// NOT_FOUND: the cluster has no bucket. Blocks.
absl::StatusOr<pb::BucketAccess> ReadBucketAccess(RecordStore& records, const SealingKey* root,
                                                  BucketRight right);

// Rewraps the secrets after a root key rotation. False: nothing changed.
bool SealAnew(const SealingKey& root, pb::BucketRecord* bucket);

}  // namespace openefs::metadata
