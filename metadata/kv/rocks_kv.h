// The engine over RocksDB with files that a node key encrypts; kv.h has it without.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "common/crypto/node_key.h"
#include "metadata/kv/kv.h"
#include "metadata/kv/rocks_scrub.h"

namespace openefs::metadata {

struct StoreKeys {
  NodeKeyPtr node;
  // For checkpoints (checkpoint_keys.h); `node` itself where a node has no key yet.
  RootKeyPtr root;
};

// As OpenRocksKv and ReadRocksKv of kv.h. FAILED_PRECONDITION: the database was written with
// another key, or with one where this is null; it stays as it is. One that was plain becomes
// encrypted as its tables are written anew.
absl::StatusOr<std::unique_ptr<KvEngine>> OpenRocksKv(const std::string& directory, StoreKeys keys,
                                                      InstallFaultHook fault = nullptr);
absl::StatusOr<std::unique_ptr<KvSnapshot>> ReadRocksKv(const std::string& directory,
                                                        const NodeKeyPtr& node_key);

class ScrubbableKv : public KvEngine {
 public:
  // As RocksScrub::Step, of the current store. One thread, which need not be the writer's.
  virtual absl::StatusOr<ScrubStep> Scrub() = 0;
  // The next open reports this damage.
  virtual void MarkDamaged(const absl::Status& damage) = 0;
  // Creates `directory` as that of an engine with everything written before the call. It shares no
  // sector with this one, and is not verified. Any thread; writes go on.
  virtual absl::Status Duplicate(const std::string& directory,
                                 const std::function<bool()>& stops) = 0;
};

// The directory of the RocksDB inside an engine's, also if the file that names it is damaged.
// NOT_FOUND: there is none.
absl::StatusOr<std::string> FindRocksStore(const std::string& directory);
// Whether an engine was ever opened there.
bool HasRocksKv(const std::string& directory);
// Creates `to` as a durable copy of an engine that nobody has open.
absl::Status CopyRocksKv(const std::string& from, const std::string& to);

// As OpenRocksKv. With `damage`, a damaged store is reported there and is no error. Its engine
// looks empty and refuses writes, and its files stay until Clear or Install replaces them.
absl::StatusOr<std::unique_ptr<ScrubbableKv>> OpenScrubbableKv(const std::string& directory,
                                                               const StoreKeys& keys,
                                                               absl::Status* damage);

// As OpenRocksKv, for a store that ReadRocksKv has just verified: an earlier read error is
// forgiven.
absl::StatusOr<std::unique_ptr<KvEngine>> OpenVerifiedRocksKv(const std::string& directory,
                                                              StoreKeys keys);

}  // namespace openefs::metadata
