#include "control/backup/repository/pack.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "control/backup/repository/encoding.h"

namespace openefs::control {
namespace {

constexpr size_t kTableEntryBytes = 4;
constexpr size_t kMaxPackTableBytes = kMaxPackChunks * kTableEntryBytes;

// An id with a generation consists of random bytes, the tag and the generation.
constexpr std::string_view kGenerationTag = "OEFS";
constexpr size_t kGenerationOffset = kPackIdBytes - sizeof(uint32_t);

}  // namespace

std::string NewPackId(uint32_t generation) {
  if (generation == 0) return NewObjectId();
  return NewObjectId().substr(0, kGenerationOffset - kGenerationTag.size()) +
         std::string(kGenerationTag) + ToBigEndian(generation, sizeof(generation));
}

uint32_t GenerationOfPack(std::string_view id) {
  if (id.size() != kPackIdBytes || !id.substr(0, kGenerationOffset).ends_with(kGenerationTag))
    return 0;
  return FromBigEndian(id.substr(kGenerationOffset));
}

std::string PackPrefix(const std::string& file_system) { return "packs/" + file_system + "/"; }

std::string PackName(const std::string& file_system, const std::string& id) {
  return PackPrefix(file_system) + absl::BytesToHexString(id);
}

size_t PackTableBytes(size_t chunks) { return kFrameOverheadBytes + chunks * kTableEntryBytes; }

std::string EncodePack(const std::vector<std::string>& sealed_chunks) {
  std::string table;
  size_t chunk_bytes = 0;
  for (const std::string& chunk : sealed_chunks) {
    table += ToBigEndian(chunk.size(), kTableEntryBytes);
    chunk_bytes += chunk.size();
  }
  std::string pack = EncodeObjectFrame(table);
  pack.reserve(pack.size() + chunk_bytes);
  for (const std::string& chunk : sealed_chunks) pack += chunk;
  return pack;
}

absl::StatusOr<PackOffsets> DecodePackTable(std::string_view head) {
  const absl::StatusOr<std::string_view> table = DecodeObjectFrame(head);
  if (!table.ok()) return table.status();
  const absl::Status malformed = absl::DataLossError("malformed table");
  if (table->size() % kTableEntryBytes != 0 || table->size() > kMaxPackTableBytes) return malformed;
  PackOffsets offsets = {static_cast<uint32_t>(kFrameOverheadBytes + table->size())};
  for (size_t at = 0; at < table->size(); at += kTableEntryBytes) {
    const uint64_t length = FromBigEndian(table->substr(at, kTableEntryBytes));
    if (length > 2 * kMaxChunkBytes || offsets.back() + length > kMaxObjectBytes) return malformed;
    offsets.push_back(offsets.back() + length);
  }
  return offsets;
}

Pack::Pack(const Repository& repository, const std::string& file_system, const std::string& id)
    : store_(&repository.store()),
      id_(id),
      name_(PackName(file_system, id)),
      key_(repository.key().Derive(name_, SealingKey::kBytes)) {}

std::string Pack::SealChunk(uint32_t ordinal, std::string_view plaintext) const {
  return CompressAndSeal(key_, plaintext, ToBigEndian(ordinal, 4));
}

absl::StatusOr<std::string> Pack::OpenChunk(uint32_t ordinal, std::string_view sealed,
                                            size_t max_bytes) const {
  auto plaintext =
      OpenAndDecompress(key_, sealed, ToBigEndian(ordinal, 4), std::min(max_bytes, kMaxChunkBytes));
  if (plaintext.ok()) return plaintext;
  return InObject(absl::StrCat(name_, ", chunk ", ordinal), plaintext.status());
}

absl::StatusOr<PackOffsets> Pack::ReadTable(std::string* head) const {
  absl::StatusOr<std::string> bytes = Read(0, PackTableBytes(kMaxPackChunks));
  if (!bytes.ok()) return bytes.status();
  absl::StatusOr<PackOffsets> offsets = DecodePackTable(*bytes);
  if (!offsets.ok()) return InObject(name_, offsets.status());
  if (head != nullptr) *head = *std::move(bytes);
  return offsets;
}

absl::StatusOr<std::string> Pack::Read(uint64_t offset, size_t length) const {
  absl::StatusOr<std::string> bytes = store_->Get(name_, offset, length);
  if (absl::IsNotFound(bytes.status())) return InObject(name_, absl::DataLossError("missing"));
  return bytes;
}

}  // namespace openefs::control
