// A real file system whose syncs hang or fail, or which is full, when a test says so.
#pragma once

#include <atomic>
#include <utility>

#include "common/file_system.h"
#include "tests/common/wait.h"

namespace openefs {

class StallingFileSystem final : public FileSystem {
 public:
  enum class Fault { kNone, kHung, kFull, kReadOnly };
  using Opened = absl::StatusOr<std::unique_ptr<File>>;

  void Set(Fault fault) { fault_ = fault; }

  Opened Open(const std::string& path) override { return Wrap(real_->Open(path)); }
  Opened OpenExisting(const std::string& path) override { return Wrap(real_->OpenExisting(path)); }
  absl::Status Remove(const std::string& path) override { return real_->Remove(path); }
  absl::Status Rename(const std::string& from, const std::string& to) override {
    return real_->Rename(from, to);
  }
  absl::Status SyncDirectory(const std::string& path) override {
    return real_->SyncDirectory(path);
  }
  absl::StatusOr<std::vector<std::string>> List(const std::string& path) override {
    return real_->List(path);
  }
  absl::StatusOr<uint64_t> FreeBytes(const std::string&) override {
    return fault_ == Fault::kFull ? 0 : uint64_t{1} << 30;
  }

 private:
  class StallingFile final : public File {
   public:
    StallingFile(std::unique_ptr<File> real, const std::atomic<Fault>* fault)
        : real_(std::move(real)), fault_(fault) {}

    absl::Status WriteAt(uint64_t offset, std::vector<iovec> pieces) override {
      if (*fault_ == Fault::kReadOnly) return absl::InternalError("Read-only file system");
      return real_->WriteAt(offset, std::move(pieces));
    }
    absl::Status WriteDirect(uint64_t offset, const char* bytes, size_t size) override {
      if (*fault_ == Fault::kReadOnly) return absl::InternalError("Read-only file system");
      return real_->WriteDirect(offset, bytes, size);
    }
    absl::Status Sync() override {
      const bool resumed = Eventually([this] { return *fault_ != Fault::kHung; });
      return resumed ? real_->Sync() : absl::InternalError("the test left the disk hung");
    }
    absl::StatusOr<size_t> ReadAt(uint64_t offset, char* out, size_t size) override {
      return real_->ReadAt(offset, out, size);
    }
    absl::StatusOr<size_t> ReadCached(uint64_t offset, char* out, size_t size) override {
      return real_->ReadCached(offset, out, size);
    }
    absl::StatusOr<size_t> ReadDirect(uint64_t offset, char* out, size_t size) override {
      return real_->ReadDirect(offset, out, size);
    }
    std::optional<uint64_t> CachedBytes(uint64_t offset, uint64_t size) override {
      return real_->CachedBytes(offset, size);
    }
    absl::Status Truncate(uint64_t size) override { return real_->Truncate(size); }
    void Preallocate(uint64_t size) override { real_->Preallocate(size); }
    absl::StatusOr<uint64_t> Size() override { return real_->Size(); }
    void DropCache() override { real_->DropCache(); }

   private:
    const std::unique_ptr<File> real_;
    const std::atomic<Fault>* const fault_;
  };

  Opened Wrap(Opened file) {
    if (!file.ok()) return file;
    return std::make_unique<StallingFile>(*std::move(file), &fault_);
  }

  FileSystem* const real_ = PosixFileSystem();
  std::atomic<Fault> fault_{Fault::kNone};
};

}  // namespace openefs
