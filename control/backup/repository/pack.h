// A pack is an object with many chunks: a frame that lists their lengths, then the chunks. A chunk
// is addressed by its ordinal, so pruning can drop its neighbours without touching any tree.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "control/backup/repository/encoding.h"
#include "control/backup/repository/repository.h"

namespace openefs::control {

inline constexpr size_t kPackIdBytes = kObjectIdBytes;
// Bounds the table, so that one small read fetches it.
inline constexpr size_t kMaxPackChunks = 8'192;
// Uncompressed. Twice the largest extent.
inline constexpr size_t kMaxChunkBytes = size_t{2} << 20;

// A pack's id may hold a generation, which is a logical clock: no tree refers to a pack of a higher
// generation than that of its root. An id without one, as release 7d5d84a7 writes, has generation
// 0.
std::string NewPackId(uint32_t generation);
uint32_t GenerationOfPack(std::string_view id);

std::string PackPrefix(const std::string& file_system);
std::string PackName(const std::string& file_system, const std::string& id);

// With its frame.
size_t PackTableBytes(size_t chunks);

// An empty string stands for a pruned chunk.
std::string EncodePack(const std::vector<std::string>& sealed_chunks);

// Chunk i occupies the bytes from element i up to element i + 1.
using PackOffsets = std::vector<uint32_t>;
absl::StatusOr<PackOffsets> DecodePackTable(std::string_view head);

// The name and key of one pack. DATA_LOSS: the pack is missing or damaged.
class Pack {
 public:
  Pack(const Repository& repository, const std::string& file_system, const std::string& id);

  const std::string& id() const { return id_; }
  const std::string& name() const { return name_; }

  std::string SealChunk(uint32_t ordinal, std::string_view plaintext) const;
  absl::StatusOr<std::string> OpenChunk(uint32_t ordinal, std::string_view sealed,
                                        size_t max_bytes = kMaxChunkBytes) const;

  // `head` gets the bytes that were read, which may include chunks.
  absl::StatusOr<PackOffsets> ReadTable(std::string* head = nullptr) const;
  absl::StatusOr<std::string> Read(uint64_t offset, size_t length) const;

 private:
  ObjectStore* store_;
  std::string id_;
  std::string name_;
  SealingKey key_;
};

}  // namespace openefs::control
