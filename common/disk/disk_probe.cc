#include "common/disk/disk_probe.h"

#include "common/clock.h"
#include "common/disk/sick_disk_detector.h"
#include "common/log.h"

namespace openefs {
namespace {

constexpr int64_t kDiskProbePauseMs = 1'000;
static_assert(kDiskProbePauseMs < IoTimer::kMemoryMs);

}  // namespace

DiskProbe::DiskProbe(FileSystem* files, const std::string& directory)
    : files_(files), path_(directory + "/disk_probe") {
  worker_.StartEvery("disk-probe", kDiskProbePauseMs, [this] { Run(); });
}

int64_t DiskProbe::LatencyMs() const {
  return failing_ ? kFailedDiskMs : timer_.LatencyMs(SystemClock::Get()->MonotonicMs());
}

void DiskProbe::Run() {
  timer_.Begin(SystemClock::Get()->MonotonicMs());
  const absl::Status status = WritePage();
  timer_.End(SystemClock::Get()->MonotonicMs());
  // A lack of space or of file descriptors is no fault of the disk.
  const bool fails =
      !status.ok() && !absl::IsResourceExhausted(status) && !absl::IsUnavailable(status);
  if (!failing_.exchange(fails) && fails) {
    Log(LogLevel::kError, "common.disk_probe_failed",
        {{"path", path_}, {"error", status.ToString()}});
  }
}

absl::Status DiskProbe::WritePage() {
  const auto file = files_->Open(path_);
  if (!file.ok()) return file.status();
  std::string page(kDirectAlign, 'p');
  const absl::Status written = (*file)->WriteAt(0, {{page.data(), page.size()}});
  return written.ok() ? (*file)->Sync() : written;
}

}  // namespace openefs
