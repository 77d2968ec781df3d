// Collects chunks into packs, and uploads full packs in the background.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "control/backup/repository/pack.h"
#include "control/core/pipeline/pipeline.h"

namespace openefs::control {

// One thread. After an error the writer and all references that it returned are void.
class PackWriter {
 public:
  PackWriter(Repository repository, std::string file_system)
      : repository_(std::move(repository)), file_system_(std::move(file_system)) {}

  // Applies from the next pack on.
  void RaiseGeneration(uint32_t generation) { generation_ = std::max(generation_, generation); }

  absl::StatusOr<pb::ChunkRef> Add(std::string_view plaintext);

  // Ends the current pack, if there is one.
  absl::Status StartUpload();
  // Returns when all chunks are durable and readable.
  absl::Status Flush();

  uint64_t stored_bytes() const { return stored_bytes_; }

 private:
  const Repository repository_;
  const std::string file_system_;
  uint32_t generation_ = 0;
  std::optional<Pack> pack_;
  std::vector<std::string> chunks_;
  size_t pack_bytes_ = 0;
  uint64_t stored_bytes_ = 0;
  // Last: its destructor waits for the uploads.
  Pipeline<absl::Status> uploads_{
      [this] { return repository_.store().WindowBytes(ObjectStore::Direction::kUpload); }};
};

}  // namespace openefs::control
