// The encryption of a blob by its file system's data key.
#pragma once

#include <cstdint>
#include <string>

#include "common/buffer.h"
#include "common/ids.h"

namespace openefs::datastore {

// Encrypts or decrypts what a blob holds from `offset` on. An id is never used again, so no two
// blobs have the same key stream. A piece that nobody else refers to is changed in place.
BufferList ApplyKey(const std::string& key, const BlobId& id, uint32_t offset, BufferList bytes);

}  // namespace openefs::datastore
