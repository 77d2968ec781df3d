// Reads chunks, with adaptive read-ahead for several sequential streams at once.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "control/repository/pack.h"

namespace openefs::control {

// One thread.
class PackReader {
 public:
  PackReader(Repository repository, std::string file_system)
      : repository_(std::move(repository)), file_system_(std::move(file_system)) {}

  // DATA_LOSS: the chunk is missing or damaged.
  absl::StatusOr<std::string> Read(const pb::ChunkRef& chunk);

 private:
  struct OpenedPack {
    Pack pack;
    PackOffsets offsets;
  };
  // Cached bytes of a pack.
  struct Window {
    std::string pack;
    uint64_t offset = 0;
    std::string bytes;
    size_t read_ahead = 0;
    bool ends_pack = false;

    uint64_t end() const { return offset + bytes.size(); }
  };

  absl::StatusOr<std::string> ReadCached(const pb::ChunkRef& chunk);
  absl::StatusOr<const OpenedPack*> Open(const std::string& id);
  absl::StatusOr<std::string_view> Fetch(const OpenedPack& opened, uint64_t begin, uint64_t end);
  size_t ContinueStream(const OpenedPack& opened, uint64_t begin);

  const Repository repository_;
  const std::string file_system_;
  std::map<std::string, OpenedPack> packs_;
  std::list<Window> windows_;  // most recently used first
};

}  // namespace openefs::control
