#include "metadata/secrets/bucket_record.h"

#include <string>

#include "common/assign_or_return.h"
#include "proto/bucket_keys.h"

namespace openefs::metadata {

void SealBucketSecrets(const SealingKey* root, const pb::BucketSecrets& secrets,
                       pb::BucketRecord* bucket) {
  const std::string plaintext = secrets.SerializeAsString();
  bucket->set_sealed(root != nullptr);
  bucket->set_secrets(root != nullptr ? root->Seal(plaintext, bucket_keys::kRecord) : plaintext);
}

absl::StatusOr<pb::BucketAccess> ReadBucketAccess(RecordStore& records, const SealingKey* root,
                                                  BucketRight right) {
  OPENEFS_ASSIGN_OR_RETURN(const Record record, records.Read(bucket_keys::kRecord));
  if (record.revision == 0) return absl::NotFoundError("the cluster has no bucket");
  pb::BucketAccess access;
  pb::BucketRecord& bucket = *access.mutable_bucket();
  if (!bucket.ParseFromString(record.value))
    return absl::InternalError(record.key + " is malformed");
  std::string plaintext = bucket.sealed() ? "" : bucket.secrets();
  if (bucket.sealed() && root != nullptr)
    plaintext = root->Open(bucket.secrets(), bucket_keys::kRecord).value_or("");
  pb::BucketSecrets secrets;
  // Retryable, because hosts get a new root key one after the other.
  if (!secrets.ParseFromString(plaintext) || secrets.object_key().size() != SealingKey::kBytes)
    return absl::UnavailableError("this host's root key does not open the bucket's keys");
  bucket.clear_secrets();
  access.set_object_key(secrets.object_key());
  *access.mutable_key() = right == BucketRight::kWrite ? secrets.writer() : secrets.reader();
  return access;
}

bool SealAnew(const SealingKey& root, pb::BucketRecord* bucket) {
  constexpr const char* kContext = bucket_keys::kRecord;
  if (!bucket->sealed() || !root.NeedsOlder(bucket->secrets(), kContext)) return false;
  bucket->set_secrets(root.Seal(*root.Open(bucket->secrets(), kContext), kContext));
  return true;
}

}  // namespace openefs::metadata
