#include "host/roles/ballast.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "common/file_system.h"
#include "common/log.h"

namespace openefs {

Ballast::Ballast(std::string directory, uint64_t reserve_bytes, uint64_t max_bytes)
    : directory_(std::move(directory)),
      reserve_bytes_(reserve_bytes),
      bytes_(std::min(reserve_bytes / 4, max_bytes)) {
  constexpr int64_t kBallastTendMs = 1'000;
  if (bytes_ == 0) return;
  Tend();
  worker_.StartEvery("ballast", kBallastTendMs, [this] { Tend(); });
}

// Only a formatted directory gets it, because a new one must be empty.
void Ballast::Tend() const {
  const std::string path = directory_ + "/BALLAST";
  std::error_code unknown;
  const absl::StatusOr<uint64_t> free = PosixFileSystem()->FreeBytes(directory_);
  if (!free.ok() || !std::filesystem::exists(directory_ + "/STORE", unknown)) return;
  if (*free < bytes_ && std::filesystem::remove(path, unknown))
    Log(LogLevel::kWarning, "cli.ballast_released", {{"file", path}, {"bytes", bytes_}});
  if (*free < reserve_bytes_ || std::filesystem::file_size(path, unknown) == bytes_) return;
  const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  if (file < 0) return;
  (void)::fallocate(file, 0, 0, static_cast<off_t>(bytes_));  // not every file system can
  ::close(file);
}

}  // namespace openefs
