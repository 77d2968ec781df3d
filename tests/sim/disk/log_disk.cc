#include "tests/sim/disk/log_disk.h"

#include <algorithm>
#include <filesystem>
#include <limits>
#include <utility>
#include <vector>

#include "replication/log/log_format.h"
#include "replication/log/set_aside.h"

namespace openefs::sim {
namespace {

using Unsynced = MemoryFileSystem::Unsynced;

constexpr char kClusterId[] = "simulatedcluster";

// Production writes a megabyte of zeros ahead; a few pages show the same and cost less.
constexpr size_t kZeroAhead = 8'192;

// Changes of the disk that one write makes at most, roughly: a frame, a new segment with its header
// and first frame, the deletion of old ones.
constexpr int64_t kMaxChanges = 12;

// The offsets of the frames in a segment, and where those end that may rot.
std::vector<size_t> FrameOffsets(const std::string& bytes, bool newest) {
  std::vector<size_t> offsets = {0};
  const auto segment = replication::DecodeSegmentHeader(bytes);
  if (!segment.has_value()) return offsets;
  bool sealed = !newest;
  size_t offset = replication::kSegmentHeaderBytes;
  while (offset < bytes.size()) {
    const auto frame =
        replication::DecodeFrameHeader(std::string_view(bytes).substr(offset), segment->salt);
    if (!frame.has_value()) break;
    if (frame->seal) {
      sealed = true;
      break;
    }
    offsets.push_back(offset);
    offset += replication::FrameBytes(frame->payload_bytes);
  }
  if (sealed) offsets.push_back(std::min(offset, bytes.size()));
  return offsets;
}

}  // namespace

LogDisk::LogDisk(std::string directory, NodeId node, uint64_t segment_bytes, SimRandom* random,
                 Counts* counts)
    : directory_(std::move(directory)),
      node_(node),
      segment_bytes_(segment_bytes),
      random_(random),
      counts_(counts) {}

LogDisk::~LogDisk() {
  store_.reset();
  std::error_code ignored;
  std::filesystem::remove_all(directory_, ignored);
}

absl::Status LogDisk::Open(bool crash) {
  if (crash) files_.StopAfter(static_cast<int>(random_->Between(1, kMaxChanges)));
  SetFailSyncs(fails_syncs_);
  replication::LogStoreOptions options;
  options.directory = directory_;
  options.node_id = node_;
  options.cluster_id = kClusterId;
  options.segment_bytes = segment_bytes_;
  options.zero_ahead_bytes = kZeroAhead;
  options.files = &files_;
  options.node_key = std::make_shared<const SealingKey>(std::string(SealingKey::kBytes, 'k'));
  options.random = &keys_;
  options.on_damage = on_damage;
  auto store = replication::LogStore::Open(std::move(options));
  stopped_ = files_.stopped();
  files_.NeverStop();
  if (!store.ok()) {
    if (stopped_) Stop();
    return store.status();
  }
  store_ = *std::move(store);
  return absl::OkStatus();
}

absl::Status LogDisk::Write(absl::Span<const replication::GroupWrite> writes) {
  const absl::Status status = store_->Write(writes);
  if (status.ok() && random_->Chance(300)) store_->Seal();
  return status;
}

void LogDisk::Crash(absl::Span<const replication::GroupWrite> writes) {
  if (store_ != nullptr && !writes.empty()) {
    files_.StopAfter(static_cast<int>(random_->Between(1, kMaxChanges)));
    const bool finished = store_->Write(writes).ok();
    counts_->Add(finished ? "crashes after a write, before its acknowledgement"
                          : "crashes within a write");
  }
  store_.reset();
  Stop();
}

void LogDisk::Stop() {
  if (random_->Chance(300)) {
    counts_->Add("processes killed on a machine that goes on");
    return files_.RestartProcess();
  }
  // Rot beside a write that is torn is more than any log is made for.
  switch (random_->Below(rotten_ ? 2 : 4)) {
    case 0:
      counts_->Add("writes lost");
      return files_.Restart(Unsynced::kLost, 0);
    case 1:
      counts_->Add("writes unsynced, yet there");
      return files_.Restart(Unsynced::kKept, 0);
    default:
      counts_->Add("writes torn");
      return files_.Restart(Unsynced::kTorn, random_->Next());
  }
}

void LogDisk::Close() { store_.reset(); }

void LogDisk::SetFull(bool full) {
  full_ = full;
  files_.SetCapacity(full ? 0 : std::numeric_limits<uint64_t>::max());
}

void LogDisk::SetFailSyncs(bool fail) {
  fails_syncs_ = fail;
  files_.FailNextSync(fail ? std::numeric_limits<int>::max() : 0);
}

std::string LogDisk::Read(const std::string& path) {
  const auto file = files_.OpenExisting(path);
  if (!file.ok()) return "";
  std::string bytes(*(*file)->Size(), '\0');
  bytes.resize(*(*file)->ReadAt(0, bytes.data(), bytes.size()));
  return bytes;
}

bool LogDisk::Rot() {
  const auto segments = replication::SegmentsIn(&files_, directory_);
  if (!segments.ok() || segments->empty()) return false;
  const uint64_t number = (*segments)[random_->Below(segments->size())];
  const std::string path = directory_ + "/" + replication::Segment::FileName(number);
  files_.WriteBack();  // so that a seal is as durable as the damage
  // After a failed sync, the cache shows a frame that the disk lacks.
  if (const auto file = files_.OpenExisting(path); file.ok()) (*file)->DropCache();
  const size_t end = FrameOffsets(Read(path), number == segments->back()).back();
  if (end == 0) return false;
  const size_t at = random_->Below(end);
  files_.FlipBit(path, at, static_cast<int>(random_->Below(8)));
  return rotten_ = true;
}

}  // namespace openefs::sim
