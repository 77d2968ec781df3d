// Typed reads of records outside a transaction.
#pragma once

#include <string>

#include "absl/functional/function_ref.h"
#include "common/text.h"
#include "control/records/draft.h"
#include "control/resources/network.h"
#include "metadata/client/each_record.h"

namespace openefs::control {

// As metadata::ForEachRecord. DATA_LOSS: a record is malformed.
template <typename Message>
absl::Status ForEachParsedRecord(metadata::RecordStore& records, const std::string& prefix,
                                 absl::FunctionRef<absl::Status(const Message&)> visit) {
  return metadata::ForEachRecord(records, prefix, [&](const metadata::Record& record) {
    Draft draft(records, /*again=*/false);
    const auto message = draft.Parse<Message>(record);
    return message ? visit(*message) : draft.status();
  });
}

// The same for the records whose keys are stored below `index`.
template <typename Message>
absl::Status ForEachIndexedRecord(metadata::RecordStore& records, const std::string& index,
                                  absl::FunctionRef<void(const Message&)> visit) {
  return metadata::ForEachRecord(records, index, [&](const metadata::Record& entry) {
    Draft draft(records, /*again=*/false);
    if (const auto message = draft.Find<Message>(entry.value)) visit(*message);
    return draft.status();
  });
}

// The region in this cluster's ARNs.
inline absl::StatusOr<std::string> ReadBackupRegion(metadata::RecordStore& records) {
  const auto network = ReadNetwork(records);
  if (!network.ok()) return network.status();
  return ToValidUtf8(network->region);
}

}  // namespace openefs::control
