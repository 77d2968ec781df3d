#include "control/repository/pack_reader.h"

#include <algorithm>

#include "control/repository/encoding.h"

namespace openefs::control {
namespace {

// Together these bound a reader to 72 MiB.
constexpr size_t kMaxOpenedPacks = 256;
constexpr size_t kMaxReadWindows = 8;
constexpr size_t kMinReadAheadBytes = size_t{32} << 10;
constexpr size_t kMaxReadAheadBytes = size_t{8} << 20;

}  // namespace

absl::StatusOr<std::string> PackReader::Read(const pb::ChunkRef& chunk) {
  absl::StatusOr<std::string> plaintext = ReadCached(chunk);
  if (!absl::IsDataLoss(plaintext.status())) return plaintext;
  // A prune may have rewritten the pack since its table was read.
  packs_.erase(chunk.pack());
  windows_.clear();
  return ReadCached(chunk);
}

absl::StatusOr<std::string> PackReader::ReadCached(const pb::ChunkRef& chunk) {
  const absl::StatusOr<const OpenedPack*> opened = Open(chunk.pack());
  if (!opened.ok()) return opened.status();
  const auto& [pack, offsets] = **opened;
  const size_t ordinal = chunk.ordinal();
  if (ordinal + 1 >= offsets.size() || offsets[ordinal] == offsets[ordinal + 1]) {
    return InObject(pack.name(), absl::DataLossError("a chunk is missing"));
  }
  const auto sealed = Fetch(**opened, offsets[ordinal], offsets[ordinal + 1]);
  if (!sealed.ok()) return sealed.status();
  return pack.OpenChunk(chunk.ordinal(), *sealed);
}

absl::StatusOr<const PackReader::OpenedPack*> PackReader::Open(const std::string& id) {
  if (const auto found = packs_.find(id); found != packs_.end()) return &found->second;
  if (id.size() != kPackIdBytes) return absl::DataLossError("the backup has an invalid pack id");
  Pack pack(repository_, file_system_, id);
  absl::StatusOr<PackOffsets> offsets = pack.ReadTable();
  if (!offsets.ok()) return offsets.status();
  if (packs_.size() == kMaxOpenedPacks) packs_.clear();
  return &packs_.emplace(id, OpenedPack{std::move(pack), *std::move(offsets)}).first->second;
}

absl::StatusOr<std::string_view> PackReader::Fetch(const OpenedPack& opened, uint64_t begin,
                                                   uint64_t end) {
  const auto hit = std::ranges::find_if(windows_, [&](const Window& window) {
    return window.pack == opened.pack.id() && window.offset <= begin && end <= window.end();
  });
  if (hit != windows_.end()) {
    windows_.splice(windows_.begin(), windows_, hit);
    return std::string_view(hit->bytes).substr(begin - hit->offset, end - begin);
  }
  const size_t read_ahead = std::max(ContinueStream(opened, begin), end - begin);
  const uint64_t last_boundary =
      *(std::ranges::upper_bound(opened.offsets, begin + read_ahead) - 1);
  absl::StatusOr<std::string> bytes = opened.pack.Read(begin, last_boundary - begin);
  if (!bytes.ok()) return bytes.status();
  if (bytes->size() < end - begin)
    return InObject(opened.pack.name(), absl::DataLossError("truncated"));
  if (windows_.size() == kMaxReadWindows) windows_.pop_back();
  windows_.push_front({opened.pack.id(), begin, *std::move(bytes), read_ahead,
                       last_boundary == opened.offsets.back()});
  return std::string_view(windows_.front().bytes).substr(0, end - begin);
}

// Returns how much to read. A read that follows a window replaces it with one of twice the size.
size_t PackReader::ContinueStream(const OpenedPack& opened, uint64_t begin) {
  const auto previous = std::ranges::find_if(windows_, [&](const Window& window) {
    if (begin == opened.offsets.front())
      return window.ends_pack && window.bytes.size() > kMinReadAheadBytes;
    return window.pack == opened.pack.id() && window.end() <= begin &&
           begin < window.end() + kMinReadAheadBytes;
  });
  if (previous == windows_.end()) return kMinReadAheadBytes;
  const size_t read_ahead = std::min(2 * previous->read_ahead, kMaxReadAheadBytes);
  windows_.erase(previous);
  return read_ahead;
}

}  // namespace openefs::control
