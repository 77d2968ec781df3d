// Makes RocksDB's flushes wait on a full disk, so that they never fail for lack of space.
//
// RocksDB 7.8 does not recover from a failed flush. If a listener clears the error, the flush is
// never repeated and its caller waits for ever. After DB::Resume, DB::Flush can report success
// before the rows are durable. Compactions may fail: that frees their output, and they are
// repeated.
#pragma once

#include <rocksdb/file_system.h>

#include <memory>
#include <string>

#include "absl/functional/function_ref.h"
#include "common/stop_signal.h"

namespace openefs::metadata {

// Any thread.
class FlushRetryFileSystem final : public rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;
  const char* Name() const override { return "FlushRetryFileSystem"; }

  // Only the writes of such threads wait. RocksDB has a pool for flushes alone.
  static void MarkFlushThread();
  // Call it before closing the database.
  void StopWaiting() { stop_.Stop(); }

  rocksdb::IOStatus NewWritableFile(const std::string& name, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* file,
                                    rocksdb::IODebugContext* debug) override;

 private:
  class RetryingFile;

  rocksdb::IOStatus RetryWhileFull(absl::FunctionRef<rocksdb::IOStatus()> write);

  StopSignal stop_;
};

}  // namespace openefs::metadata
