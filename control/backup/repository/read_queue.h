// Reads the file data of leaf entries ahead of its use, in batches, with bounded memory.
#pragma once

#include <cstdint>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "control/backup/repository/pack_reader.h"
#include "control/core/pipeline/pipeline.h"

namespace openefs::control {

// One thread. After an error the queue is void.
class ReadQueue {
 public:
  using Consumer = absl::AnyInvocable<absl::Status(const pb::TreeEntry&, ChunkData)>;

  explicit ReadQueue(PackReader* packs);

  // Consumers run in their order, inside later calls of Add and Drain. An entry may lack data.
  absl::Status Add(pb::TreeEntry entry, Consumer consume);
  absl::Status Drain();

 private:
  struct Batch {
    std::vector<pb::TreeEntry> entries;
    std::vector<Consumer> consumers;
    uint64_t bytes = 0;
    absl::StatusOr<std::vector<ChunkData>> data = absl::UnknownError("not read yet");
  };

  absl::Status StartReading();
  absl::Status ConsumeOldest();

  PackReader& packs_;
  Batch filling_;
  Pipeline<Batch> reading_;
};

}  // namespace openefs::control
