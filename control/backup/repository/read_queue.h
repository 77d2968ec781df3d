// Reads the file data of leaf entries ahead of its use, in batches, with bounded memory.
#pragma once

#include <cstdint>
#include <deque>
#include <future>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "control/backup/repository/pack_reader.h"

namespace openefs::control {

// One thread. After an error the queue is void.
class ReadQueue {
 public:
  using Consumer = absl::AnyInvocable<absl::Status(const pb::TreeEntry&, ChunkData)>;

  explicit ReadQueue(PackReader* packs) : packs_(*packs) {}

  // Consumers run in their order, inside later calls of Add and Drain. An entry may lack data.
  absl::Status Add(pb::TreeEntry entry, Consumer consume);
  absl::Status Drain();

 private:
  struct Batch {
    std::vector<pb::TreeEntry> entries;
    std::vector<Consumer> consumers;
    uint64_t bytes = 0;
    std::future<absl::StatusOr<std::vector<ChunkData>>> data;  // last: its thread uses `entries`
  };

  void StartReading();
  absl::Status ConsumeOldest();

  PackReader& packs_;
  Batch filling_;
  std::deque<Batch> reading_;
};

}  // namespace openefs::control
