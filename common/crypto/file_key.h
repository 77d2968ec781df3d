// Each file that is encrypted has a key of its own: random bytes that lie in the file's head,
// sealed by the key of its node (node_key.h). So no two files share a key stream. Within one file
// no offset may be written twice with other bytes.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "common/crypto/sealing_key.h"
#include "common/crypto/stream_cipher.h"
#include "common/random.h"

namespace openefs {

// Of the bytes at an offset of the file. Null: the file is plain.
using FileCipher = std::shared_ptr<const StreamCipher>;

inline constexpr size_t kSealedFileKeyBytes = 61;

struct FileKey {
  std::string sealed;  // kSealedFileKeyBytes for the file's head; empty: the file is plain
  FileCipher cipher;
};

// Of a new file. Without a node key the file is plain.
FileKey MakeFileKey(const SealingKey* node_key, RandomSource* random = SystemRandom::Get());

// FAILED_PRECONDITION: there is no key, or another one sealed the file's.
absl::StatusOr<FileCipher> OpenFileKey(std::string_view sealed, const SealingKey* node_key);

// Whether only a key that was replaced opens it.
bool NeedsOlderKey(std::string_view sealed, const SealingKey& node_key);
// The same file's key, which `from` opens, sealed by `to`. Errors as OpenFileKey's.
absl::StatusOr<std::string> SealFileKeyAnew(std::string_view sealed, const SealingKey& from,
                                            const SealingKey& to);

}  // namespace openefs
