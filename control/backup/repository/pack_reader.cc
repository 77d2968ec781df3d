#include "control/backup/repository/pack_reader.h"

#include <algorithm>
#include <iterator>

#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "common/task_group.h"
#include "control/backup/repository/encoding.h"

namespace openefs::control {
namespace {

// An opened pack takes up to 64 KiB. A full cache starts over.
constexpr size_t kMaxOpenedPacks = 256;
constexpr size_t kSealedCacheBytes = size_t{32} << 20;
constexpr size_t kSealedEntryOverheadBytes = 128;
// Reading this many unwanted bytes takes less time than another request.
constexpr uint32_t kMaxRangeGapBytes = 256 << 10;
// A range ends with the chunk that takes it above this.
constexpr uint32_t kTargetRangeBytes = 2 << 20;
constexpr int kParallelRanges = 16;
constexpr int kParallelTables = 32;

}  // namespace

absl::StatusOr<std::string> PackReader::Read(const pb::ChunkRef& chunk) {
  ChunkData result;
  {
    MutexLock lock(mu_);
    if (const auto hit = sealed_.find({chunk.pack(), chunk.ordinal()}); hit != sealed_.end())
      result = hit->second;
  }
  if (result.ok())
    result = Pack(repository_, file_system_, chunk.pack()).OpenChunk(chunk.ordinal(), *result);
  if (!result.ok()) OPENEFS_RETURN_IF_ERROR(ReadWithRetry({Request{&chunk, &result}}));
  return result;
}

absl::StatusOr<std::vector<ChunkData>> PackReader::ReadData(
    std::span<const pb::TreeEntry> entries) {
  std::vector<ChunkData> results(entries.size());
  std::vector<Request> requests;
  for (size_t i = 0; i < entries.size(); ++i) {
    results[i] = entries[i].data();
    if (entries[i].has_chunk())
      requests.push_back({&entries[i].chunk(), &results[i], entries[i].data_bytes()});
  }
  OPENEFS_RETURN_IF_ERROR(ReadWithRetry(requests));
  for (const Request& request : requests) {
    if (request.result->ok() && (*request.result)->size() != request.max_bytes)
      *request.result = absl::DataLossError("the backup has a chunk of the wrong size");
  }
  return results;
}

absl::Status PackReader::Prefetch(const std::vector<const pb::ChunkRef*>& chunks) {
  std::vector<ChunkData> ignored(chunks.size());
  std::vector<Request> requests;
  for (size_t i = 0; i < chunks.size(); ++i) {
    if (!IsCached(*chunks[i])) requests.push_back({chunks[i], &ignored[i]});
  }
  return Fetch(requests, [this](const Pack& pack, const Request& request, std::string_view sealed) {
    MutexLock lock(mu_);
    if (sealed_bytes_ > kSealedCacheBytes) {
      sealed_.clear();
      sealed_bytes_ = 0;
    }
    sealed_bytes_ += sealed.size() + kSealedEntryOverheadBytes;
    sealed_[{pack.id(), request.chunk->ordinal()}] = sealed;
    return std::string();
  });
}

bool PackReader::IsCached(const pb::ChunkRef& chunk) const {
  MutexLock lock(mu_);
  return sealed_.contains({chunk.pack(), chunk.ordinal()});
}

std::set<std::string> PackReader::damaged_packs() const {
  MutexLock lock(mu_);
  return damaged_;
}

// A prune may have rewritten a pack since its table was read, which looks like damage.
absl::Status PackReader::ReadWithRetry(std::vector<Request> requests) {
  const auto decode = [](const Pack& pack, const Request& request, std::string_view sealed) {
    return pack.OpenChunk(request.chunk->ordinal(), sealed, request.max_bytes);
  };
  for (const bool is_last : {false, true}) {
    OPENEFS_RETURN_IF_ERROR(Fetch(requests, decode));
    std::erase_if(requests, [](const Request& request) { return request.result->ok(); });
    MutexLock lock(mu_);
    for (const Request& request : requests) {
      packs_.erase(request.chunk->pack());
      if (is_last) damaged_.insert(request.chunk->pack());
    }
  }
  return absl::OkStatus();
}

// Takes a bounded number of packs at a time, because their tables stay in memory meanwhile.
absl::Status PackReader::Fetch(const std::vector<Request>& requests, Decoder decode) {
  std::map<std::string_view, std::vector<Request>> by_pack;
  for (const Request& request : requests) by_pack[request.chunk->pack()].push_back(request);
  for (auto pack = by_pack.begin(); pack != by_pack.end();) {
    std::vector<std::vector<Request>> packs;
    for (; pack != by_pack.end() && packs.size() < kMaxOpenedPacks; ++pack)
      packs.push_back(std::move(pack->second));
    OPENEFS_ASSIGN_OR_RETURN(const std::vector<Range> ranges, PlanRanges(packs));
    OPENEFS_RETURN_IF_ERROR(RunInParallel(ranges.size(), kParallelRanges,
                                          [&](size_t i) { return FetchRange(ranges[i], decode); }));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<PackReader::Range>> PackReader::PlanRanges(
    const std::vector<std::vector<Request>>& packs) {
  std::vector<std::vector<Range>> planned(packs.size());
  const auto plan = [&](size_t i) -> absl::Status {
    const absl::StatusOr<PackPtr> opened = Open(packs[i].front().chunk->pack());
    if (opened.ok()) planned[i] = Coalesce(*opened, packs[i]);
    if (!absl::IsDataLoss(opened.status())) return opened.status();
    for (const Request& request : packs[i]) *request.result = opened.status();
    return absl::OkStatus();
  };
  OPENEFS_RETURN_IF_ERROR(RunInParallel(packs.size(), kParallelTables, plan));
  std::vector<Range> ranges;
  for (std::vector<Range>& some : planned) std::ranges::move(some, std::back_inserter(ranges));
  return ranges;
}

absl::StatusOr<PackReader::PackPtr> PackReader::Open(const std::string& id) {
  {
    MutexLock lock(mu_);
    if (const auto found = packs_.find(id); found != packs_.end()) return found->second;
  }
  if (id.size() != kPackIdBytes) return absl::DataLossError("the backup has an invalid pack id");
  Pack pack(repository_, file_system_, id);
  std::string head;
  OPENEFS_ASSIGN_OR_RETURN(PackOffsets offsets, pack.ReadTable(&head));
  MutexLock lock(mu_);
  if (packs_.size() == kMaxOpenedPacks) packs_.clear();
  return packs_[id] = std::make_shared<const OpenedPack>(
             OpenedPack{std::move(pack), std::move(offsets), std::move(head)});
}

std::vector<PackReader::Range> PackReader::Coalesce(const PackPtr& opened,
                                                    std::vector<Request> requests) {
  std::ranges::sort(requests, {}, [](const Request& request) { return request.chunk->ordinal(); });
  const PackOffsets& offsets = opened->offsets;
  std::vector<Range> ranges;
  for (const Request& request : requests) {
    const size_t ordinal = request.chunk->ordinal();
    if (ordinal + 1 >= offsets.size() || offsets[ordinal] == offsets[ordinal + 1]) {
      *request.result = InObject(opened->pack.name(), absl::DataLossError("a chunk is missing"));
      continue;
    }
    if (ranges.empty() || offsets[ordinal] > ranges.back().end + kMaxRangeGapBytes ||
        ranges.back().end - ranges.back().begin > kTargetRangeBytes) {
      ranges.push_back({opened, offsets[ordinal]});
    }
    ranges.back().end = offsets[ordinal + 1];
    ranges.back().requests.push_back(request);
  }
  return ranges;
}

absl::Status PackReader::FetchRange(const Range& range, Decoder decode) {
  const auto& [pack, offsets, head] = *range.opened;
  const size_t length = range.end - range.begin;
  const ChunkData bytes = range.end <= head.size() ? ChunkData(head.substr(range.begin, length))
                                                   : pack.Read(range.begin, length);
  if (!bytes.ok() && !absl::IsDataLoss(bytes.status())) return bytes.status();
  for (const Request& request : range.requests) {
    const size_t begin = offsets[request.chunk->ordinal()] - range.begin;
    const size_t end = offsets[request.chunk->ordinal() + 1] - range.begin;
    if (!bytes.ok()) {
      *request.result = bytes.status();
    } else if (end > bytes->size()) {
      *request.result = InObject(pack.name(), absl::DataLossError("truncated"));
    } else {
      *request.result = decode(pack, request, std::string_view(*bytes).substr(begin, end - begin));
    }
  }
  return absl::OkStatus();
}

}  // namespace openefs::control
