#include "datastore/client/blob_cipher.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "common/crypto/stream_cipher.h"

namespace openefs::datastore {

BufferList ApplyKey(const std::string& key, const BlobId& id, uint32_t offset,
                    const BufferList& bytes) {
  const StreamCipher cipher(key, absl::StrCat("blob ", id.high, " ", id.low));
  BufferList applied;
  for (const Buffer& piece : bytes) {
    MutableBuffer out(piece.size());
    cipher.Apply(offset, piece.view(), out.data());
    offset += static_cast<uint32_t>(piece.size());
    applied.push_back(std::move(out).Freeze());
  }
  return applied;
}

}  // namespace openefs::datastore
