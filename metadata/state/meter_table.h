// A file system's meter: its burst credits, its last 15 days by the minute, and its months. All
// times are the group's.
#pragma once

#include <cstdint>
#include "common/ids.h"
#include "metadata/kv/transaction.h"
#include "proto/records.pb.h"

namespace openefs::metadata {

// As long as CloudWatch keeps data points of one minute.
inline constexpr uint64_t kKeptMinutes = 15 * 24 * 60;
// The most rows that AddToMeter touches.
inline constexpr uint64_t kRowsOfReport = 128;

uint64_t CreditsOf(const Transaction& txn, FileSystemId fs, uint64_t now_ms);

// Nothing happens if the file system is gone, if the meter has ended, or if it has this report
// already.
void AddToMeter(Transaction& txn, const pb::RecordIo& from, const pb::RecordIo::Report& report,
                uint64_t now_ms, uint32_t rules);

// Bills the time since the last report, and nothing after it.
void EndMeter(Transaction& txn, FileSystemId fs, uint64_t now_ms);

// Removes up to 1,000 minutes, and the meter with the last of them: true. The months stay.
bool RemoveMeter(Transaction& txn, FileSystemId fs, uint64_t now_ms);

}  // namespace openefs::metadata
