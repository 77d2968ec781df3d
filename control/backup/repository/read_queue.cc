#include "control/backup/repository/read_queue.h"

#include <algorithm>
#include <utility>

#include "common/return_if_error.h"

namespace openefs::control {
namespace {

// A batch is about one pack. One is consumed while the others wait for the store.
constexpr uint64_t kReadBatchBytes = uint64_t{16} << 20;
constexpr size_t kReadBatchEntries = kMaxPackChunks;
// Enough ranges for all connections of a link.
constexpr uint64_t kMostBytesAhead = uint64_t{128} << 20;

}  // namespace

ReadQueue::ReadQueue(PackReader* packs)
    : packs_(*packs), reading_([packs] {
        return std::clamp(packs->WindowBytes(), 2 * kReadBatchBytes, kMostBytesAhead);
      }) {}

absl::Status ReadQueue::Add(pb::TreeEntry entry, Consumer consume) {
  filling_.bytes += entry.data_bytes() + entry.value().size();
  filling_.entries.push_back(std::move(entry));
  filling_.consumers.push_back(std::move(consume));
  const bool is_full =
      filling_.bytes >= kReadBatchBytes || filling_.entries.size() == kReadBatchEntries;
  return is_full ? StartReading() : absl::OkStatus();
}

absl::Status ReadQueue::Drain() {
  if (!filling_.entries.empty()) OPENEFS_RETURN_IF_ERROR(StartReading());
  while (!reading_.empty()) OPENEFS_RETURN_IF_ERROR(ConsumeOldest());
  return absl::OkStatus();
}

absl::Status ReadQueue::StartReading() {
  auto read = [this, batch = std::exchange(filling_, {})]() mutable {
    batch.data = packs_.ReadData(batch.entries);
    return std::move(batch);
  };
  while (!reading_.TryStart(kReadBatchBytes, read)) OPENEFS_RETURN_IF_ERROR(ConsumeOldest());
  return absl::OkStatus();
}

absl::Status ReadQueue::ConsumeOldest() {
  Batch batch = reading_.TakeOldest();
  OPENEFS_RETURN_IF_ERROR(batch.data.status());
  for (size_t i = 0; i < batch.entries.size(); ++i)
    OPENEFS_RETURN_IF_ERROR(batch.consumers[i](batch.entries[i], std::move((*batch.data)[i])));
  return absl::OkStatus();
}

}  // namespace openefs::control
