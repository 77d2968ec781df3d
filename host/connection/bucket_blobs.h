// Gives the blob clients of roles their way to the bucket for cold classes.
#pragma once

#include <memory>
#include <string>

#include "common/crypto/root_key.h"
#include "datastore/client/blob_client.h"
#include "metadata/client/metadata_client.h"
#include "metadata/secrets/vault.h"

namespace openefs {

// `metadata` outlives the result. `name` tells the process from others of its role in status.
std::unique_ptr<datastore::BlobClient> WithBucketForReading(
    std::unique_ptr<datastore::BlobClient> disks, metadata::MetadataClient* metadata,
    metadata::VaultPtr vault, const std::string& name);
std::unique_ptr<datastore::BlobClient> WithBucketForWriting(
    std::unique_ptr<datastore::BlobClient> disks, metadata::MetadataClient* metadata,
    RootKeyPtr root_key, const std::string& name);

}  // namespace openefs
