// Reads and changes of records that hold a message. Calls block; errors are those of Decide.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "common/return_if_error.h"
#include "control/core/records/draft.h"
#include "metadata/client/each_record.h"

namespace openefs::control {

// NOT_FOUND: there is no such record.
template <typename Message>
absl::StatusOr<Message> ReadTyped(metadata::RecordStore& records, const std::string& key) {
  Draft draft(records, /*again=*/false);
  auto message = draft.Find<Message>(key);
  OPENEFS_RETURN_IF_ERROR(draft.status());
  if (!message) return absl::NotFoundError(key + " does not exist");
  return *std::move(message);
}

template <typename Message>
absl::StatusOr<std::vector<Message>> ListTyped(metadata::RecordStore& records,
                                               const std::string& prefix) {
  std::vector<Message> all;
  const auto parse = [&all](const metadata::Record& record) {
    if (all.emplace_back().ParseFromString(record.value)) return absl::OkStatus();
    return absl::DataLossError("the record " + record.key + " is malformed");
  };
  OPENEFS_RETURN_IF_ERROR(metadata::ForEachRecord(records, prefix, parse));
  return all;
}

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

// As Decide, for an action that can fail. Its error changes nothing.
absl::Status DecideOrFail(metadata::RecordStore& records,
                          absl::FunctionRef<absl::Status(Draft&)> action);

absl::Status RemoveRecordsUnder(metadata::RecordStore& records, const std::string& prefix);

// The system group's Unix time, which no single host's clock can move ahead.
absl::StatusOr<uint64_t> ClusterTimeMs(
    metadata::MetadataClient& client,
    const std::shared_ptr<StopSignal>& signal = std::make_shared<StopSignal>());

}  // namespace openefs::control
