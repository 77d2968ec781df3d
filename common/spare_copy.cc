#include "common/spare_copy.h"

#include <algorithm>
#include <optional>

#include "absl/strings/str_format.h"
#include "common/crc32c.h"
#include "common/files.h"
#include "common/log.h"

namespace openefs {
namespace {

constexpr size_t kSpareChecksumDigits = 8;
constexpr size_t kMaxSpareBytes = size_t{8} << 20;

std::string SpareOf(const std::string& path) { return path + ".spare"; }

std::string WithSpareChecksum(std::string_view bytes) {
  return absl::StrFormat("%08x", Crc32c(bytes)).append(bytes);
}

}  // namespace

std::optional<std::string> ReadSpareCopy(const std::string& path) {
  const std::string stored = ReadSmallFile(SpareOf(path), kMaxSpareBytes).value_or("");
  std::string bytes = stored.substr(std::min(stored.size(), kSpareChecksumDigits));
  if (WithSpareChecksum(bytes) != stored) return std::nullopt;
  return bytes;
}

absl::Status KeepSpareCopy(const std::string& path) {
  const absl::StatusOr<std::string> bytes = ReadSmallFile(path, kMaxSpareBytes);
  if (!bytes.ok() || ReadSpareCopy(path) == *bytes) return bytes.status();
  return WriteFileDurably(SpareOf(path), WithSpareChecksum(*bytes));
}

absl::Status RestoreFromSpareCopy(const std::string& path) {
  const std::optional<std::string> spare = ReadSpareCopy(path);
  if (!spare.has_value() || ReadSmallFile(path).value_or("") == *spare) return absl::OkStatus();
  Log(LogLevel::kError, "common.file_restored", {{"file", path}, {"from", SpareOf(path)}});
  return WriteFileDurably(path, *spare);
}

}  // namespace openefs
