// The files of a database as the node key encrypts them: one page that begins with a mark and the
// file's key (common/crypto/file_key.h), then what RocksDB wrote. Files without the mark are plain
// and are read as they are. So a store that was plain becomes encrypted while it is used
// (plain_tables.h), and replicas can exchange snapshots of either kind.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/crypto/node_key.h"

namespace rocksdb {
class Env;
}

namespace openefs::metadata {

// For databases whose new files are encrypted; RocksDB's own log is one of them. It must outlive
// them.
std::unique_ptr<rocksdb::Env> MakeEncryptedEnv(NodeKeyPtr node_key);

// FAILED_PRECONDITION, in one line: the database in `directory` was written last with another
// key than this one (null: there is none). No database: OK.
absl::Status CheckDatabaseKey(const std::string& directory, const SealingKey* node_key);

// Whether a file was written before there was this node key: it has no mark, or an older key
// alone opens it. One that cannot be read, or is empty, was not.
bool IsOutdatedFile(const std::string& path, const SealingKey& node_key);

// Before a database is opened: removes what it can do without, and would keep for ever as it was
// before there was this node key. That is the file with its id, which RocksDB makes if it is not
// there, and its own log, as long as nothing stands in it.
void RemoveOutdatedFiles(const std::string& directory, const SealingKey& node_key);

// The sealed key in the head of an encrypted file; empty: it is none.
std::string_view SealedKeyIn(std::string_view head);
// The same of a file. Errors as File::ReadAt's.
absl::StatusOr<std::string> ReadSealedKey(const std::string& path);
// Puts another one in its place, durably. A crash may leave neither.
absl::Status WriteSealedKey(const std::string& path, std::string sealed);

}  // namespace openefs::metadata
