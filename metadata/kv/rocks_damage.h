// Recognizes damage to a RocksDB and records it in the file DAMAGED of its directory. A failed read
// ends the process, and that marker keeps the next process from failing on the same row.
#pragma once

#include <rocksdb/listener.h>

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "common/crypto/sealing_key.h"

namespace openefs::metadata {

// Wrong bytes, a missing file or an unreadable sector. Lack of space, descriptors or permission is
// no damage.
bool IsStoreDamage(const rocksdb::Status& status);

void MarkIfDamaged(const std::string& directory, const rocksdb::Status& status);
// Calls MarkIfDamaged when a compaction fails.
std::shared_ptr<rocksdb::EventListener> MakeDamageListener(std::string directory);
absl::Status RemoveDamageMarker(const std::string& directory);

// For a database that is known to have existed. DATA_LOSS: it has the marker, or its file CURRENT
// is lost. RocksDB would create an empty database then, and delete the tables.
absl::Status CheckUndamaged(const std::string& directory, const SealingKey* node_key);

}  // namespace openefs::metadata
