#include "control/file_systems/bucket/object_format.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "common/crypto/sha256.h"

namespace openefs::control {
namespace {

constexpr uint32_t kSealedFrameBytes = kFrameBytes + SealingKey::kOverheadBytes;

SealingKey KeyOfObject(const SealingKey& key, BlobId id) {
  return SealingKey(key.Derive(ObjectName(id), SealingKey::kBytes));
}

std::string FrameContext(uint64_t frame, uint64_t blob_length) {
  return absl::StrCat("frame ", frame, " of ", blob_length);
}

}  // namespace

std::string ObjectName(BlobId id) {
  return absl::StrFormat("%s%016x%016x", kDataObjects, id.high, id.low);
}

std::string ClassPrefix(BlobId id) {
  constexpr size_t kGroupDigits = 4;
  return ObjectName(id).substr(0, std::string_view(kDataObjects).size() + kGroupDigits);
}

std::optional<BlobId> BlobOfObject(std::string_view name) {
  constexpr size_t kDigits = 16;
  if (name.size() < 2 * kDigits) return std::nullopt;
  const std::string digits(name.substr(name.size() - 2 * kDigits));
  BlobId id;
  const bool is_number = absl::SimpleHexAtoi(digits.substr(0, kDigits), &id.high) &&
                         absl::SimpleHexAtoi(digits.substr(kDigits), &id.low);
  if (!is_number || !id.in_bucket() || ObjectName(id) != name) return std::nullopt;
  return id;
}

uint64_t ObjectBytes(uint32_t blob_length) {
  const uint64_t frames = (uint64_t{blob_length} + kFrameBytes - 1) / kFrameBytes;
  return blob_length + frames * SealingKey::kOverheadBytes;
}

uint64_t DrawObjectNumber(const SealingKey& key, std::string_view salt, std::string_view content) {
  uint64_t number = 0;
  for (const char byte :
       key.Derive("id " + Sha256Hex(content) + std::string(salt), sizeof(number))) {
    number = number << 8 | static_cast<unsigned char>(byte);
  }
  return number;
}

std::string SealObject(const SealingKey& key, BlobId id, std::string_view blob) {
  const SealingKey own = KeyOfObject(key, id);
  std::string object;
  object.reserve(ObjectBytes(static_cast<uint32_t>(blob.size())));
  for (size_t at = 0; at < blob.size(); at += kFrameBytes)
    object += own.Seal(blob.substr(at, kFrameBytes), FrameContext(at / kFrameBytes, blob.size()));
  return object;
}

uint64_t FrameRange::object_offset() const {
  return uint64_t{offset_ / kFrameBytes} * kSealedFrameBytes;
}

size_t FrameRange::object_bytes() const {
  const uint64_t frames_to_end = (offset_ + length_ - 1) / kFrameBytes + 1;
  return std::min(frames_to_end * kSealedFrameBytes, ObjectBytes(blob_length_)) - object_offset();
}

absl::StatusOr<std::string> FrameRange::Open(const SealingKey& key, std::string_view frames) const {
  if (frames.size() != object_bytes())
    return absl::DataLossError(ObjectName(id_) + " is shorter than it was written");
  const SealingKey own = KeyOfObject(key, id_);
  std::string bytes;
  bytes.reserve(length_);
  size_t skipped = offset_ % kFrameBytes;
  for (size_t at = 0, frame = offset_ / kFrameBytes; at < frames.size();
       at += kSealedFrameBytes, ++frame) {
    const auto opened =
        own.Open(frames.substr(at, kSealedFrameBytes), FrameContext(frame, blob_length_));
    if (!opened.ok()) return absl::DataLossError(ObjectName(id_) + " has been changed");
    bytes.append(*opened, std::exchange(skipped, 0), length_ - bytes.size());
  }
  return bytes;
}

}  // namespace openefs::control
