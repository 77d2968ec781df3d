// Reads chunks. The chunks of one call are grouped by pack, neighbours share a request, and the
// requests run in parallel. So the time depends little on how many backups wrote the chunks.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "common/mutex.h"
#include "control/backup/repository/pack.h"

namespace openefs::control {

// DATA_LOSS: the chunk is missing or damaged.
using ChunkData = absl::StatusOr<std::string>;

// Calls block; any thread.
class PackReader {
 public:
  PackReader(Repository repository, std::string file_system)
      : repository_(std::move(repository)), file_system_(std::move(file_system)) {}

  absl::StatusOr<std::string> Read(const pb::ChunkRef& chunk);

  // Returns the file data of each leaf entry. Damage affects single results, and errors of the
  // store the whole call. The caller bounds the sum of `data_bytes`.
  absl::StatusOr<std::vector<ChunkData>> ReadData(std::span<const pb::TreeEntry> entries);

  // Caches chunks for Read, which is also the one to report damage.
  absl::Status Prefetch(const std::vector<const pb::ChunkRef*>& chunks);
  bool IsCached(const pb::ChunkRef& chunk) const;

  // How many bytes should be read at once.
  uint64_t WindowBytes() const {
    return repository_.store().WindowBytes(ObjectStore::Direction::kDownload);
  }

  // The ids of the packs in which Read or ReadData has met damage.
  std::set<std::string> damaged_packs() const;

 private:
  struct OpenedPack {
    Pack pack;
    PackOffsets offsets;
    std::string head;  // the bytes that came with the table
  };
  using PackPtr = std::shared_ptr<const OpenedPack>;
  struct Request {
    const pb::ChunkRef* chunk = nullptr;
    ChunkData* result = nullptr;
    size_t max_bytes = kMaxChunkBytes;
  };
  // One request to the store.
  struct Range {
    PackPtr opened;
    uint32_t begin = 0;
    uint32_t end = 0;
    std::vector<Request> requests = {};
  };
  using Decoder = absl::FunctionRef<ChunkData(const Pack&, const Request&, std::string_view)>;

  absl::Status ReadWithRetry(std::vector<Request> requests);
  absl::Status Fetch(const std::vector<Request>& requests, Decoder decode);
  absl::StatusOr<std::vector<Range>> PlanRanges(const std::vector<std::vector<Request>>& packs);
  absl::StatusOr<PackPtr> Open(const std::string& id);
  static std::vector<Range> Coalesce(const PackPtr& opened, std::vector<Request> requests);
  static absl::Status FetchRange(const Range& range, Decoder decode);

  const Repository repository_;
  const std::string file_system_;

  mutable Mutex mu_;
  std::map<std::string, PackPtr> packs_ ABSL_GUARDED_BY(mu_);
  std::map<std::pair<std::string, uint32_t>, std::string> sealed_ ABSL_GUARDED_BY(mu_);
  size_t sealed_bytes_ ABSL_GUARDED_BY(mu_) = 0;
  std::set<std::string> damaged_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::control
