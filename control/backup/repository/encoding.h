// What all objects of a repository share: framing, compression and encryption. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "common/crypto/sealing_key.h"

namespace openefs::control {

inline constexpr uint32_t kRepositoryFormat = 1;
inline constexpr size_t kFrameOverheadBytes = 20;
// Packs and markers are named by random ids, in lower-case hex.
inline constexpr size_t kObjectIdBytes = 16;

// Every object starts with a frame: "OEFSBKUP", format version, length, body, CRC32C.
std::string EncodeObjectFrame(std::string_view body);

// Returns the body, and ignores the bytes after the frame. UNIMPLEMENTED: the format is newer.
absl::StatusOr<std::string_view> DecodeObjectFrame(std::string_view bytes);

std::string CompressAndSeal(const SealingKey& key, std::string_view plaintext,
                            std::string_view context);

// DATA_LOSS also if the plaintext would exceed `max_bytes`.
absl::StatusOr<std::string> OpenAndDecompress(const SealingKey& key, std::string_view sealed,
                                              std::string_view context, size_t max_bytes);

// Prefixes a decoder's error with the name of the object.
absl::Status InObject(const std::string& name, const absl::Status& status);

std::string NewObjectId();
std::optional<std::string> ParseObjectId(const std::string& hex);

std::string ToBigEndian(uint64_t value, size_t bytes);
uint64_t FromBigEndian(std::string_view bytes);

}  // namespace openefs::control
