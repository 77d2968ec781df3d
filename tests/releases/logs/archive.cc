#include "tests/releases/logs/archive.h"

#include <zstd.h>

#include "common/files.h"

namespace openefs::old_logs {
namespace {

constexpr size_t kMaxArchiveBytes = size_t{256} << 20;
constexpr int kCompressionLevel = 17;

}  // namespace

absl::StatusOr<Archive> ReadArchive(const std::string& path) {
  const absl::StatusOr<std::string> packed = ReadSmallFile(path, kMaxArchiveBytes);
  if (!packed.ok()) return packed.status();
  const uint64_t size = ZSTD_getFrameContentSize(packed->data(), packed->size());
  if (size > kMaxArchiveBytes) return absl::DataLossError(path + " is no archive of logs");
  std::string bytes(size, '\0');
  Archive archive;
  if (ZSTD_decompress(bytes.data(), bytes.size(), packed->data(), packed->size()) != size ||
      !archive.ParseFromString(bytes)) {
    return absl::DataLossError(path + " is damaged");
  }
  return archive;
}

absl::Status WriteArchive(const std::string& path, const Archive& archive) {
  const std::string bytes = archive.SerializeAsString();
  std::string packed(ZSTD_compressBound(bytes.size()), '\0');
  const size_t size =
      ZSTD_compress(packed.data(), packed.size(), bytes.data(), bytes.size(), kCompressionLevel);
  if (ZSTD_isError(size) != 0) return absl::InternalError(ZSTD_getErrorName(size));
  packed.resize(size);
  return WriteFileDurably(path, packed);
}

}  // namespace openefs::old_logs
