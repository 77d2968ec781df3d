#include "control/core/records/typed_records.h"

#include "metadata/client/cluster_time.h"

namespace openefs::control {

absl::Status DecideOrFail(metadata::RecordStore& records,
                          absl::FunctionRef<absl::Status(Draft&)> action) {
  absl::Status outcome;
  const absl::Status decided = Decide(records, [&](Draft& draft) {
    outcome = action(draft);
    return outcome.ok();
  });
  return decided.ok() ? outcome : decided;
}

absl::Status RemoveRecordsUnder(metadata::RecordStore& records, const std::string& prefix) {
  constexpr uint32_t kRecordsPerChange = 64;
  while (true) {
    const auto page = records.List(prefix, "", kRecordsPerChange);
    if (!page.ok() || page->records.empty()) return page.status();
    metadata::RecordChange change;
    for (const metadata::Record& record : page->records) change.Remove(record.key);
    OPENEFS_RETURN_IF_ERROR(records.Change(change).status());
  }
}

absl::StatusOr<uint64_t> ClusterTimeMs(metadata::MetadataClient& client,
                                       const std::shared_ptr<StopSignal>& signal) {
  constexpr int64_t kElectionMs = 10'000;
  const auto now_ms = metadata::ReadClusterTime(signal, client, kElectionMs);
  if (!now_ms.ok()) return now_ms.status();
  return static_cast<uint64_t>(*now_ms);
}

}  // namespace openefs::control
