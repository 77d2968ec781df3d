// A disk for RocksDB that a test can fill or stall.
#pragma once

#include <rocksdb/file_system.h>

#include <atomic>
#include <memory>
#include <string>
#include <utility>

namespace openefs {

// The real disk, as long as it has room.
class SmallDisk final : public rocksdb::FileSystemWrapper {
 public:
  explicit SmallDisk(
      const std::shared_ptr<rocksdb::FileSystem>& disk = rocksdb::FileSystem::Default())
      : FileSystemWrapper(disk) {}
  const char* Name() const override { return "SmallDisk"; }

  rocksdb::IOStatus NewWritableFile(const std::string& name, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* file,
                                    rocksdb::IODebugContext* debug) override {
    if (name.ends_with(".sst")) busy_.wait(true);
    rocksdb::IOStatus made = target()->NewWritableFile(name, options, file, debug);
    if (made.ok()) *file = std::make_unique<File>(std::move(*file), this);
    return made;
  }

  // An info log would be on this disk too. The wrapper's own method bypasses NewWritableFile.
  rocksdb::IOStatus NewLogger(const std::string& name, const rocksdb::IOOptions& options,
                              std::shared_ptr<rocksdb::Logger>* logger,
                              rocksdb::IODebugContext* debug) override {
    // NOLINTNEXTLINE(bugprone-parent-virtual-call)
    return FileSystem::NewLogger(name, options, logger, debug);
  }

  void SetFull(bool full) { full_ = full; }
  // An append that fails has written half of its bytes.
  void TearWrites() { tears_ = true; }
  // Tables wait meanwhile.
  void SetBusy(bool busy) {
    busy_ = busy;
    busy_.notify_all();
  }

 private:
  class File final : public rocksdb::FSWritableFileOwnerWrapper {
   public:
    File(std::unique_ptr<rocksdb::FSWritableFile>&& file, SmallDisk* disk)
        : FSWritableFileOwnerWrapper(std::move(file)), disk_(disk) {}
    using FSWritableFileOwnerWrapper::Append;
    rocksdb::IOStatus Append(const rocksdb::Slice& bytes, const rocksdb::IOOptions& options,
                             rocksdb::IODebugContext* debug) override {
      if (!disk_->full_) return FSWritableFileOwnerWrapper::Append(bytes, options, debug);
      if (disk_->tears_) (void)target()->Append({bytes.data(), bytes.size() / 2}, options, debug);
      return NoSpace();
    }
    using FSWritableFileOwnerWrapper::PositionedAppend;
    rocksdb::IOStatus PositionedAppend(const rocksdb::Slice& bytes, uint64_t offset,
                                       const rocksdb::IOOptions& options,
                                       rocksdb::IODebugContext* debug) override {
      return disk_->full_ ? NoSpace() : target()->PositionedAppend(bytes, offset, options, debug);
    }

   private:
    static rocksdb::IOStatus NoSpace() {
      rocksdb::IOStatus full = rocksdb::IOStatus::NoSpace("no space left on device");
      full.SetRetryable(true);  // as the real one says
      return full;
    }

    SmallDisk* const disk_;
  };

  std::atomic<bool> full_{false};
  std::atomic<bool> tears_{false};
  std::atomic<bool> busy_{false};
};

}  // namespace openefs
