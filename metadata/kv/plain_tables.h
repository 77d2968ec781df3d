// What a store has left from before it had a node key, or had this one. RocksDB rewrites a table
// only when others are merged with it, which may be never.
#pragma once

#include <atomic>
#include <string>
#include <thread>

#include "common/crypto/sealing_key.h"
#include "common/stop_signal.h"

namespace rocksdb {
class DB;
}

namespace openefs::metadata {

class PlainTables {
 public:
  // Where any table or blob file in `directory` is plain, or needs an older key, all are
  // written anew, in the background. That takes the disk's time once, and room for a few of them.
  // `db` outlives this.
  PlainTables(rocksdb::DB* db, std::string directory, const SealingKey& node_key);
  ~PlainTables();  // ends it; the next start begins again

  PlainTables(const PlainTables&) = delete;
  PlainTables& operator=(const PlainTables&) = delete;

 private:
  void Rewrite();
  void DeleteReplaced();

  rocksdb::DB* const db_;
  const std::string directory_;
  const SealingKey node_key_;
  std::atomic<bool> stop_{false};
  StopSignal signal_;
  std::thread thread_;
};

}  // namespace openefs::metadata
