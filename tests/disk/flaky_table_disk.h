// A disk for RocksDB on which a chosen read of a table or blob file fails.
#pragma once

#include <rocksdb/file_system.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstring>
#include <memory>
#include <string>
#include <utility>

namespace openefs {

class FlakyTableDisk final : public rocksdb::FileSystemWrapper {
 public:
  enum class Fault { kIoError, kGarbage };

  using FileSystemWrapper::FileSystemWrapper;
  const char* Name() const override { return "FlakyTableDisk"; }

  // The `nth` read from now fails, once. The first is 1.
  void Arm(int64_t nth, Fault fault) {
    fault_ = fault;
    countdown_ = nth;
  }
  // Returns whether that read has come.
  bool Disarm() { return countdown_.exchange(0) <= 0; }

  rocksdb::IOStatus NewRandomAccessFile(const std::string& name,
                                        const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                                        rocksdb::IODebugContext* debug) override {
    rocksdb::IOStatus opened = target()->NewRandomAccessFile(name, options, file, debug);
    if (opened.ok()) *file = std::make_unique<TableFile>(std::move(*file), this);
    return opened;
  }

 private:
  class TableFile final : public rocksdb::FSRandomAccessFileOwnerWrapper {
   public:
    TableFile(std::unique_ptr<rocksdb::FSRandomAccessFile>&& file, FlakyTableDisk* disk)
        : FSRandomAccessFileOwnerWrapper(std::move(file)), disk_(disk) {}

    rocksdb::IOStatus Read(uint64_t offset, size_t bytes, const rocksdb::IOOptions& options,
                           rocksdb::Slice* result, char* scratch,
                           rocksdb::IODebugContext* debug) const override {
      if (--disk_->countdown_ != 0)
        return target()->Read(offset, bytes, options, result, scratch, debug);
      if (disk_->fault_ == Fault::kIoError) return rocksdb::IOStatus::IOError(std::strerror(EIO));
      std::fill_n(scratch, bytes, 'x');
      *result = {scratch, bytes};
      return rocksdb::IOStatus::OK();
    }

   private:
    FlakyTableDisk* const disk_;
  };

  std::atomic<int64_t> countdown_{0};
  std::atomic<Fault> fault_{Fault::kIoError};
};

}  // namespace openefs
