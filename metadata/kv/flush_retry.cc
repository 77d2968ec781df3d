#include "metadata/kv/flush_retry.h"

#include <cstdint>
#include <utility>

#include "common/log.h"

namespace openefs::metadata {
namespace {

constexpr int64_t kFullDiskRetryMs = 200;

thread_local bool is_flush_thread = false;

}  // namespace

class FlushRetryFileSystem::RetryingFile final : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  RetryingFile(std::unique_ptr<rocksdb::FSWritableFile> file, FlushRetryFileSystem* disk)
      : FSWritableFileOwnerWrapper(std::move(file)), disk_(disk) {}

  using FSWritableFileOwnerWrapper::Append;
  rocksdb::IOStatus Append(const rocksdb::Slice& bytes, const rocksdb::IOOptions& options,
                           rocksdb::IODebugContext* debug) override {
    return disk_->RetryWhileFull([&] {
      rocksdb::IOStatus status = has_failed_
                                     ? target()->PositionedAppend(bytes, size_, options, debug)
                                     : target()->Append(bytes, options, debug);
      has_failed_ = has_failed_ || !status.ok();
      if (status.ok()) size_ += bytes.size();
      return status;
    });
  }

 private:
  FlushRetryFileSystem* const disk_;
  uint64_t size_ = 0;
  bool has_failed_ = false;  // a partial write may have moved the descriptor's offset
};

void FlushRetryFileSystem::MarkFlushThread() { is_flush_thread = true; }

rocksdb::IOStatus FlushRetryFileSystem::NewWritableFile(
    const std::string& name, const rocksdb::FileOptions& options,
    std::unique_ptr<rocksdb::FSWritableFile>* file, rocksdb::IODebugContext* debug) {
  rocksdb::IOStatus status =
      RetryWhileFull([&] { return target()->NewWritableFile(name, options, file, debug); });
  if (status.ok()) *file = std::make_unique<RetryingFile>(std::move(*file), this);
  return status;
}

rocksdb::IOStatus FlushRetryFileSystem::RetryWhileFull(
    absl::FunctionRef<rocksdb::IOStatus()> write) {
  rocksdb::IOStatus status = write();
  if (!status.IsNoSpace() || !is_flush_thread) return status;
  Log(LogLevel::kError, "metadata.store_waits_for_room", {{"error", status.ToString()}});
  while (status.IsNoSpace() && stop_.Sleep(kFullDiskRetryMs)) status = write();
  return status;
}

}  // namespace openefs::metadata
