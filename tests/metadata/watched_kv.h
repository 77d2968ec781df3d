// An engine in memory that fails when told to, and tells a test what reaches it.
#pragma once

#include "tests/metadata/watched_snapshot.h"

namespace openefs::metadata {

class WatchedKv final : public KvEngine {
 public:
  absl::Status Write(const KvWrites& writes) override {
    if (fails) return absl::InternalError("no room");
    before_write();
    ++batches;
    rows += writes.size();
    return memory_->Write(writes);
  }
  std::unique_ptr<KvSnapshot> Snapshot() override {
    return std::make_unique<WatchedSnapshot>(memory_->Snapshot(), &before_read);
  }
  absl::Status Flush() override { return memory_->Flush(); }
  absl::Status Checkpoint(const std::string& directory) override {
    return memory_->Checkpoint(directory);
  }
  absl::Status Install(const std::string& directory) override {
    return memory_->Install(directory);
  }
  absl::Status Clear() override { return memory_->Clear(); }

  std::function<void()> before_read = [] {};
  std::function<void()> before_write = [] {};
  bool fails = false;
  int batches = 0;
  size_t rows = 0;

 private:
  const std::unique_ptr<KvEngine> memory_ = MakeMemoryKv();
};

}  // namespace openefs::metadata
