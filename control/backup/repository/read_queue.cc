#include "control/backup/repository/read_queue.h"

#include <span>
#include <utility>

#include "common/assign_or_return.h"
#include "common/return_if_error.h"

namespace openefs::control {
namespace {

// A batch is about one pack. One is consumed while the others wait for the store.
constexpr uint64_t kReadBatchBytes = uint64_t{16} << 20;
constexpr size_t kReadBatchEntries = kMaxPackChunks;
constexpr size_t kMaxReadBatches = 4;

}  // namespace

absl::Status ReadQueue::Add(pb::TreeEntry entry, Consumer consume) {
  filling_.bytes += entry.data_bytes() + entry.value().size();
  filling_.entries.push_back(std::move(entry));
  filling_.consumers.push_back(std::move(consume));
  if (filling_.bytes >= kReadBatchBytes || filling_.entries.size() == kReadBatchEntries)
    StartReading();
  return reading_.size() == kMaxReadBatches ? ConsumeOldest() : absl::OkStatus();
}

absl::Status ReadQueue::Drain() {
  if (!filling_.entries.empty()) StartReading();
  while (!reading_.empty()) OPENEFS_RETURN_IF_ERROR(ConsumeOldest());
  return absl::OkStatus();
}

void ReadQueue::StartReading() {
  Batch& batch = reading_.emplace_back(std::exchange(filling_, {}));
  batch.data = std::async(std::launch::async, &PackReader::ReadData, &packs_,
                          std::span<const pb::TreeEntry>(batch.entries));
}

absl::Status ReadQueue::ConsumeOldest() {
  Batch batch = std::move(reading_.front());
  reading_.pop_front();
  OPENEFS_ASSIGN_OR_RETURN(std::vector<ChunkData> data, batch.data.get());
  for (size_t i = 0; i < data.size(); ++i)
    OPENEFS_RETURN_IF_ERROR(batch.consumers[i](batch.entries[i], std::move(data[i])));
  return absl::OkStatus();
}

}  // namespace openefs::control
