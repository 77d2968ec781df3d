// Records of the service around the file systems, as the system group keeps them: each with the
// revision of its last change, beside a log of what was changed last, for those who watch.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "metadata/kv/transaction.h"
#include "proto/records.pb.h"

namespace openefs::metadata {

// Changes that are remembered: whoever asks for older ones reads everything anew.
inline constexpr uint64_t kRememberedChanges = 10'000;

std::optional<pb::RevisedRecord> FindRecordOf(const Transaction& txn, absl::string_view key);

// Revision of the newest change; 0: there was none yet.
uint64_t NewestRevision(const Transaction& txn);

// Both take the next revision and note the change.
void ChangeRecord(Transaction& txn, const std::string& key, std::string value);
void RemoveRecord(Transaction& txn, const std::string& key);

}  // namespace openefs::metadata
