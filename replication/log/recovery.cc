// Opening the log: replay of all segments, and the judgement over what is damaged.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/log.h"
#include "replication/log/log_store.h"
#include "replication/log/set_aside.h"

namespace openefs::replication {
namespace {

// What the disk has of a file, not only what the kernel has of it. The process before may have been
// killed between a write and its sync; or a sync failed, and since then the kernel takes for clean
// what the disk has not got. That can only be in the last segment: the next one is begun when all
// before it is durable.
absl::StatusOr<std::string> ReadFile(File& file, bool is_last) {
  if (is_last) {
    if (auto status = file.Sync(); !status.ok()) return status;
    file.DropCache();
  }
  const auto size = file.Size();
  if (!size.ok()) return size.status();
  std::string bytes(*size, '\0');
  const auto read = file.ReadAt(0, bytes.data(), bytes.size());
  if (!read.ok()) return read.status();
  bytes.resize(*read);
  return bytes;
}

// Whether any good frame or seal later than `sequence` stands at or after `offset`.
bool LaterFrameExists(std::string_view bytes, size_t offset, uint64_t sequence, uint64_t salt) {
  for (; offset + kFrameHeaderBytes <= bytes.size(); offset += kFrameAlignment) {
    const auto header = DecodeFrameHeader(bytes.substr(offset), salt);
    if (header.has_value() && header->sequence > sequence) return true;
  }
  return false;
}

std::string CopyOf(const std::string& segment) { return segment + ".new"; }

// After a change of the node key: the segment keeps its key, so its bytes stay, but for the seal in
// its header. They are copied, as a header that is torn while it is changed would cost the log.
absl::Status SealAnew(FileSystem* files, const std::string& path, const std::string& bytes,
                      const SealingKey& node_key, SegmentHeader header) {
  const std::string copy = CopyOf(path);
  auto sealed = SealFileKeyAnew(header.sealed_key, node_key, node_key);
  if (!sealed.ok()) return sealed.status();
  header.sealed_key = *std::move(sealed);
  std::string changed = EncodeSegmentHeader(header) + bytes.substr(kSegmentHeaderBytes);
  {
    auto file = files->Open(copy);
    if (!file.ok()) return file.status();
    auto written = (*file)->WriteAt(0, {{changed.data(), changed.size()}});
    if (written.ok()) written = (*file)->Sync();
    if (!written.ok()) return written;
  }
  if (auto status = files->Rename(copy, path); !status.ok()) return status;
  return files->SyncDirectory(path.substr(0, path.rfind('/')));
}

}  // namespace

// Names first: those that the process before gave or removed may not be durable yet.
absl::Status LogStore::Recover() {
  auto synced = options_.files->SyncDirectory(directory_->path());
  if (!synced.ok()) return synced;
  auto numbers = ListSegments();
  if (!numbers.ok()) return numbers.status();
  for (const uint64_t number : *numbers) {
    // What a process left that ended while it sealed the segment anew.
    const std::string copy = CopyOf(PathOf(number));
    if (auto status = options_.files->Remove(copy); !status.ok()) return status;
    if (auto status = ReplaySegment(number, number == numbers->back()); !status.ok()) return status;
  }
  MutexLock lock(mu_);
  for (const auto& [group, index] : groups_) {
    if (auto status = index.CheckComplete(); !status.ok()) {
      return Damaged(
          absl::StrCat("raft log ", directory_->path(), ": group ", group, ": ", status.message()));
    }
  }
  return absl::OkStatus();
}

std::string LogStore::PathOf(uint64_t segment) const {
  return absl::StrCat(directory_->path(), "/", Segment::FileName(segment));
}

// In order, and without holes.
absl::StatusOr<std::vector<uint64_t>> LogStore::ListSegments() {
  auto numbers = SegmentsIn(options_.files, directory_->path());
  if (!numbers.ok()) return numbers;
  for (size_t i = 1; i < numbers->size(); ++i) {
    const uint64_t expected = (*numbers)[i - 1] + 1;
    if ((*numbers)[i] != expected) {
      return Damaged(absl::StrCat("raft log ", directory_->path(), ": segment ",
                                  Segment::FileName(expected), " is missing"));
    }
  }
  return numbers;
}

absl::Status LogStore::ReplaySegment(uint64_t number, bool is_last) {
  const std::string path = PathOf(number);
  auto file = options_.files->Open(path);
  if (!file.ok()) return file.status();
  auto bytes = ReadFile(**file, is_last);
  if (absl::IsDataLoss(bytes.status())) return Damaged(std::string(bytes.status().message()));
  if (!bytes.ok()) return bytes.status();
  auto header = DecodeSegmentHeader(*bytes);
  if (!header.has_value()) {
    // A header is durable before the first frame: without one, creation was interrupted.
    if (!is_last || bytes->size() > kSegmentHeaderBytes) {
      return Damaged(absl::StrCat("raft log: damaged header of ", path));
    }
    if (auto status = options_.files->Remove(path); !status.ok()) return status;
    return options_.files->SyncDirectory(directory_->path());
  }
  const bool fits =
      header->number == number && (active_ == nullptr || header->first_frame == next_frame_);
  if (!fits) return Damaged(absl::StrCat("raft log: frames are missing before ", path));
  auto cipher = OpenFileKey(header->sealed_key, options_.node_key.get());
  if (!cipher.ok()) {  // no damage: the log waits for its key
    return absl::FailedPreconditionError(
        absl::StrCat("raft log ", path, ": ", cipher.status().message()));
  }
  if (options_.node_key != nullptr && NeedsOlderKey(header->sealed_key, *options_.node_key)) {
    const auto sealed = SealAnew(options_.files, path, *bytes, *options_.node_key, *header);
    if (!sealed.ok()) {  // the older key still opens it; the next start tries again
      Log(LogLevel::kWarning, "raft.log_needs_old_root_key",
          {{"segment", path}, {"error", sealed.ToString()}});
      (void)options_.files->Remove(CopyOf(path));
    }
    file = options_.files->Open(path);
    if (!file.ok()) return file.status();
  }
  next_frame_ = header->first_frame;
  active_ = std::make_shared<Segment>(options_.files, path, *std::move(file), *header,
                                      *std::move(cipher), bytes->size());
  {
    MutexLock lock(mu_);
    segments_[number] = active_;
  }
  return ReplayFrames(*active_, is_last, *bytes);
}

absl::Status LogStore::ReplayFrames(Segment& segment, bool is_last, const std::string& bytes) {
  const std::string_view all = bytes;
  const uint64_t salt = segment.header().salt;
  size_t offset = kSegmentHeaderBytes;
  const auto only_zeros = [all](size_t from) {  // they were written ahead of the frames
    return all.find_first_not_of('\0', from) == std::string_view::npos;
  };
  while (!only_zeros(offset)) {
    const auto header = DecodeFrameHeader(all.substr(offset), salt);
    bool torn = !header.has_value() || header->sequence != next_frame_ ||
                FrameBytes(header->payload_bytes) > all.size() - offset;
    if (!torn && header->seal) {
      if (only_zeros(offset + kFrameHeaderBytes)) return absl::OkStatus();
      torn = true;  // the write that was to take its place
    }
    if (!torn) {
      const auto payload = all.substr(offset + kFrameHeaderBytes, header->payload_bytes);
      auto status = ReplayFrame(segment, offset, payload, &torn);
      if (!status.ok()) return status;
    }
    if (torn) return CutTornFrame(segment, is_last, bytes, offset);
    offset += FrameBytes(header->payload_bytes);
    ++next_frame_;
  }
  return absl::OkStatus();
}

// The bytes from `offset` on hold no frame. Nobody was told of them, if they are the end of the log
// and nothing behind them says that they were durable once.
absl::Status LogStore::CutTornFrame(Segment& segment, bool is_last, const std::string& bytes,
                                    size_t offset) {
  if (!is_last || LaterFrameExists(bytes, offset, next_frame_, segment.header().salt)) {
    return Damaged(absl::StrCat("raft log: ", segment.path(), " is damaged at byte ", offset,
                                ", before data that was acknowledged"));
  }
  Log(LogLevel::kWarning, "raft.log_tail_cut",
      {{"segment", segment.path()}, {"offset", offset}, {"bytes", bytes.size() - offset}});
  return segment.CutTo(offset);
}

// Two passes: nothing of a frame counts unless all of it is good.
absl::Status LogStore::ReplayFrame(Segment& segment, uint64_t frame_offset,
                                   std::string_view payload, bool* torn) {
  std::vector<std::pair<uint64_t, Record>> records;
  size_t offset = 0;
  while (offset < payload.size()) {
    const auto record = DecodeRecord(payload.substr(offset), segment.header().salt);
    if (!record.has_value()) {
      *torn = true;
      return absl::OkStatus();
    }
    records.emplace_back(frame_offset + kFrameHeaderBytes + offset, *record);
    offset += record->bytes();
  }
  std::string body;
  for (const auto& [at, encrypted] : records) {
    const Record record = Decrypted(encrypted, segment.cipher(), at, body);
    if (auto status = ReplayRecord(segment, at, record); !status.ok()) {
      return Damaged(absl::StrCat("raft log ", segment.path(), ": group ", record.group, ": ",
                                  status.message()));
    }
  }
  return absl::OkStatus();
}

absl::Status LogStore::ReplayRecord(Segment& segment, uint64_t offset, const Record& record) {
  MutexLock lock(mu_);
  GroupIndex& index = groups_[record.group];
  switch (record.kind) {
    case RecordKind::kEntry:
      if (const auto entry = DecodeEntry(record.body)) {
        uint64_t& last = segment.last_index_of_group[record.group];
        last = std::max(last, entry->index);
        return index.Append(*entry, {segment.header().number, static_cast<uint32_t>(offset),
                                     static_cast<uint32_t>(record.bytes())});
      }
      break;
    case RecordKind::kHardState:
      if (const auto state = DecodeHardState(record.body)) {
        index.hard_state = *state;
        return absl::OkStatus();
      }
      break;
    case RecordKind::kTruncation:
      if (const auto truncation = DecodeTruncation(record.body)) return index.Truncate(*truncation);
      break;
    case RecordKind::kConfiguration:
      if (auto configuration = raft::DecodeConfiguration(record.body)) {
        index.configuration = *std::move(configuration);
        return absl::OkStatus();
      }
      break;
    case RecordKind::kReset:
      if (const auto reset = DecodeReset(record.body)) {
        index.ResetTo(*reset);
        for (auto& [number, s] : segments_) s->last_index_of_group.erase(record.group);
        return absl::OkStatus();
      }
      break;
    case RecordKind::kVolatile:
      break;
  }
  return absl::DataLossError(absl::StrCat("record of unknown form at ", offset));
}

absl::Status LogStore::Damaged(std::string what) {
  damaged_ = true;
  return absl::DataLossError(what);
}

// What was replayed before the damage was found counts no more.
absl::Status LogStore::BeginAnew(const absl::Status& damage) {
  if (auto status = options_.on_damage(damage); !status.ok()) return status;
  active_.reset();
  next_frame_ = 1;
  {
    MutexLock lock(mu_);
    groups_.clear();
    segments_.clear();
  }
  return SetSegmentsAside(options_.files, directory_->path());
}

}  // namespace openefs::replication
