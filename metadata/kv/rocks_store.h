// RocksStore: one opened RocksDB. RocksKv (rocks_kv.cc) replaces it whole when a snapshot is
// installed; whoever still reads from the old one keeps it alive.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>

#include "common/crypto/node_key.h"
#include "metadata/kv/empty_ranges.h"
#include "metadata/kv/kv.h"
#include "metadata/kv/rocks_scrub.h"

namespace rocksdb {
class DB;
class Env;
class FileSystem;
struct Options;
}  // namespace rocksdb

namespace openefs::metadata {

class LiveFiles;
class PlainTables;
class SpareCursors;

// How every metadata store is configured. `env` null: plain files on the real disk.
rocksdb::Options RocksStoreOptions(rocksdb::Env* env);

// Whether disks are short of space: then every flush has what was deleted compacted away, which
// takes more writing than waiting until tables are merged anyway. Of all stores of the process, any
// thread.
void CompactDeletedRows(bool soon);

class RocksStore : public std::enable_shared_from_this<RocksStore> {
 public:
  // Opens or creates `directory`. New files are encrypted, unless `node_key` is null.
  // FAILED_PRECONDITION, also of the next one: see CheckDatabaseKey. DATA_LOSS: it is damaged.
  // `files`, for tests, replaces the plain or encrypted file system.
  static absl::StatusOr<std::shared_ptr<RocksStore>> Open(
      const std::string& directory, const NodeKeyPtr& node_key,
      std::shared_ptr<rocksdb::FileSystem> files = nullptr);
  // Opens what is there, writes nothing into it, and reads all of it once to verify every checksum.
  // DATA_LOSS: one does not fit, or it is not a database.
  static absl::StatusOr<std::shared_ptr<RocksStore>> OpenForReading(const std::string& directory,
                                                                    const NodeKeyPtr& node_key);
  ~RocksStore();  // closes; then removes the directory, if Abandon was called

  absl::Status Write(const OrderedChanges& changes);
  void NoteDroppedBytes(uint64_t bytes);
  absl::Status Flush();
  std::unique_ptr<KvSnapshot> Snapshot();
  // See KvEngine::Checkpoint.
  absl::Status Checkpoint(const std::string& directory);
  // The files that hold everything written so far. The writer's thread.
  absl::StatusOr<std::unique_ptr<LiveFiles>> PinFiles();

  // Reads all tables and compares their checksums. DATA_LOSS: one is damaged.
  absl::Status Verify();
  // The same in steps, as RocksScrub::Step.
  absl::StatusOr<ScrubStep> Scrub() { return scrub_.Step(*db_); }

  void MarkDamaged(const absl::Status& damage);

  // Begins to write anew what is left from before there was this node key (plain_tables.h). Once,
  // for a store that is known to be sound.
  void EncryptPlainTables(const SealingKey& node_key);

  // Nobody will open this directory again. Removing it can wait for the next start, so it may fail.
  void Abandon() { abandoned_ = true; }

  RocksStore(const RocksStore&) = delete;
  RocksStore& operator=(const RocksStore&) = delete;

 private:
  RocksStore(std::string directory, std::unique_ptr<rocksdb::Env> env,
             std::unique_ptr<rocksdb::DB> db, std::shared_ptr<SpareCursors> cursors);

  const std::string directory_;
  const std::unique_ptr<rocksdb::Env> env_;  // over a FlushRetryFileSystem
  std::unique_ptr<rocksdb::DB> db_;
  std::unique_ptr<PlainTables> plain_;  // since EncryptPlainTables
  std::atomic<bool> abandoned_{false};
  const std::shared_ptr<SpareCursors> cursors_;
  const std::function<void(const rocksdb::Status&)> on_read_error_;
  EmptyRanges empty_;
  RocksScrub scrub_;
};

}  // namespace openefs::metadata
