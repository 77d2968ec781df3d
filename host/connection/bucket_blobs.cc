#include "host/connection/bucket_blobs.h"

#include <utility>

#include "common/assign_or_return.h"
#include "common/text.h"
#include "control/file_systems/bucket/bucket_blobs.h"
#include "metadata/secrets/bucket_record.h"

namespace openefs {

std::unique_ptr<datastore::BlobClient> WithBucketForReading(
    std::unique_ptr<datastore::BlobClient> disks, metadata::MetadataClient* metadata,
    metadata::VaultPtr vault, const std::string& name) {
  auto open = [vault = std::move(vault)](const auto& signal) -> absl::StatusOr<pb::BucketAccess> {
    pb::VaultRequest request;
    request.mutable_open_bucket();
    OPENEFS_ASSIGN_OR_RETURN(const pb::VaultReply reply, vault->Ask(request, signal));
    return reply.bucket();
  };
  return control::WithBucket(std::move(disks), {.metadata = metadata,
                                                .open = std::move(open),
                                                .process = ToValidUtf8("front-end " + name),
                                                .is_front_end = true});
}

std::unique_ptr<datastore::BlobClient> WithBucketForWriting(
    std::unique_ptr<datastore::BlobClient> disks, metadata::MetadataClient* metadata,
    RootKeyPtr root_key, const std::string& name) {
  auto open = [metadata, root_key = std::move(root_key)](const auto& signal) {
    metadata::RecordStore records(metadata, signal);
    return metadata::ReadBucketAccess(records, root_key.get(), metadata::BucketRight::kWrite);
  };
  return control::WithBucket(std::move(disks), {.metadata = metadata,
                                                .open = std::move(open),
                                                .process = ToValidUtf8("control node " + name)});
}

}  // namespace openefs
