// The file FLUSHED beside a RocksDB: a sequence number that its tables are known to have reached.
//
// RocksDB takes a damaged record length in its MANIFEST for a torn write. It then opens an older
// state without an error, and deletes the tables of the newer one. This file reveals that.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"

namespace openefs::metadata {

// After the flush. The file is not synced, because an older or missing one only detects less.
void NoteFlushedSequence(const std::string& directory, uint64_t sequence);

// 0: the file is missing or damaged.
uint64_t FlushedSequence(const std::string& directory);

// DATA_LOSS: the database has opened at `sequence`, and had come further.
absl::Status CheckFlushedSequence(const std::string& directory, uint64_t sequence);

}  // namespace openefs::metadata
