#include "datastore/node/recovery.h"

#include <algorithm>
#include <cstring>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "common/assign_or_return.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "datastore/node/load_segments.h"
#include "datastore/node/record.h"
#include "datastore/node/store_changes.h"

namespace openefs::datastore {
namespace {

// Records that one batch of the index takes in.
constexpr size_t kReplayedTogether = 1024;
constexpr size_t kForgottenTogether = 1024;

absl::Status Replay(const Record& record, const Location& at, StoreChanges* changes) {
  absl::StatusOr<std::optional<IndexEntry>> old = changes->Find(record.id);
  if (!old.ok()) return old.status();
  if (*old) changes->EraseFragment(record.id, **old);
  if (record.type == RecordType::kPut) {
    changes->AddFragment(record.id, {at, record.length, false, record.crcs});
  } else {
    changes->AddTombstone(record.id, at, record.killed_segment);
  }
  return absl::OkStatus();
}

struct Scan {
  uint64_t end = 0;   // after the last whole record
  uint64_t lost = 0;  // damaged places before it
};

// Applies the records of a segment to the index. Each batch moves the index's position behind its
// last record, so that none is ever applied twice.
class Replayer {
 public:
  Replayer(Index* index, SegmentSet* segments, uint64_t segment, uint32_t seed)
      : index_(index), segments_(segments), segment_(segment), seed_(seed) {}

  // `bytes` begin at `from` in the segment. What does not hold a whole record is skipped; what
  // follows the last whole one is the torn tail.
  absl::StatusOr<Scan> Run(uint64_t from, std::string_view bytes) {
    Scan scan{from, 0};
    uint64_t damaged = 0;  // since the last whole record
    bool in_garbage = false;
    for (uint64_t at = 0; at < bytes.size();) {
      const ParsedRecord parsed = ParseRecord(bytes.substr(at), seed_);
      if (parsed.verdict == ParsedRecord::kNone) {
        damaged += in_garbage ? 0 : 1;
        in_garbage = true;
        at += kRecordAlign;
        continue;
      }
      in_garbage = false;
      if (parsed.verdict == ParsedRecord::kTorn) {
        ++damaged;
        at += parsed.record.Bytes();
        continue;
      }
      const uint64_t begin = from + at;
      at += parsed.record.Bytes();
      const absl::Status replayed = Add(parsed.record, begin, from + at);
      if (!replayed.ok()) return replayed;
      scan.lost += std::exchange(damaged, 0);
      scan.end = from + at;
    }
    const absl::Status applied = Apply(scan.end);
    if (!applied.ok()) return applied;
    return scan;
  }

 private:
  absl::Status Add(const Record& record, uint64_t begin, uint64_t end) {
    if (!changes_) changes_.emplace(index_, segments_);
    const absl::Status replayed = Replay(record, {segment_, begin}, &*changes_);
    if (!replayed.ok()) return replayed;
    return ++waiting_ == kReplayedTogether ? Apply(end) : absl::OkStatus();
  }

  absl::Status Apply(uint64_t end) {
    if (waiting_ == 0) return absl::OkStatus();
    changes_->SetSize(segment_, end);
    const absl::Status applied = changes_->Apply({segment_, end});
    changes_.reset();
    waiting_ = 0;
    return applied;
  }

  Index* const index_;
  SegmentSet* const segments_;
  const uint64_t segment_;
  const uint32_t seed_;
  std::optional<StoreChanges> changes_;
  size_t waiting_ = 0;
};

class Recovery {
 public:
  Recovery(SegmentFiles* files, const std::string& store_id, Index* index, SegmentSet* segments)
      : files_(files), store_id_(store_id), index_(index), segments_(segments) {}

  absl::StatusOr<Recovered> Run() {
    absl::Status status = LoadTotals();
    if (status.ok()) status = ReplayTail();
    if (status.ok()) status = OpenActive();
    if (status.ok()) status = MoveSegmentsAside();
    if (status.ok()) status = ForgetMissing();
    if (status.ok()) status = index_->Flush(/*wait=*/true);
    if (!status.ok()) return status;
    return std::move(result_);
  }

 private:
  absl::Status LoadTotals() {
    absl::StatusOr<std::vector<uint64_t>> found = files_->List();
    if (!found.ok()) return found.status();
    on_disk_ = *std::move(found);
    return LoadSegments(index_, segments_);
  }

  absl::Status ReplayTail() {
    absl::StatusOr<Location> position = index_->Position();
    if (!position.ok()) return position.status();
    position_ = *position;
    if (position_ == Location{} && !on_disk_.empty()) {
      Log(LogLevel::kWarning, "datastore.reading_all_segments",
          {{"directory", files_->directory()}, {"segments", on_disk_.size()}});
    }
    for (const uint64_t id : on_disk_) {
      if (id < position_.segment) continue;
      const absl::Status status = ReplaySegment(id, id == on_disk_.back());
      if (!status.ok()) return status;
    }
    return absl::OkStatus();
  }

  // After the active segment was begun, so that no later one gets the number of one of these.
  absl::Status MoveSegmentsAside() {
    for (const uint64_t id : set_aside_) {
      OPENEFS_RETURN_IF_ERROR(files_->SetAside(id));
      std::erase(on_disk_, id);
    }
    return absl::OkStatus();
  }

  absl::Status ReplaySegment(uint64_t id, bool last) {
    absl::StatusOr<std::shared_ptr<File>> opened = files_->Find(id, Index::Reach::kDisk);
    if (!opened.ok()) return opened.status();
    File* const file = opened->get();
    // What is about to be believed must be on the disk, and must be what the disk has: after a
    // failed fsync the cache may hold what the disk does not.
    absl::Status status = file->Sync();
    if (!status.ok()) return status;
    file->DropCache();
    absl::StatusOr<uint64_t> size = file->Size();
    if (!size.ok()) return size.status();
    const uint64_t from = id == position_.segment ? position_.offset : 0;
    std::string bytes(*size - std::min(*size, from), '\0');
    const absl::StatusOr<bool> whole = ReadTail(file, from, &bytes);
    if (!whole.ok()) return whole.status();
    Replayer replayer(index_, segments_, id, RecordSeed(store_id_, id));
    const absl::StatusOr<Scan> scan = replayer.Run(from, bytes);
    if (!scan.ok()) return scan.status();
    const bool is_rebuild = position_ == Location{};
    const bool has_garbage_tail =
        bytes.find_first_not_of('\0', scan->end - from) != std::string::npos;
    if (is_rebuild && has_garbage_tail && scan->end == 0) return SetAside(id);
    const uint64_t lost = scan->lost + (*whole ? 0 : 1);
    result_.lost_records += lost;
    if (lost > 0) {
      Log(LogLevel::kError, "datastore.records_damaged",
          {{"directory", files_->directory()}, {"segment", id}, {"places", lost}});
    }
    // Where a part cannot be read nobody knows where the log ends: it goes on in a new segment.
    // Without an index, nothing says that a tail is only a torn write.
    const bool may_cut = last && *whole && !(is_rebuild && has_garbage_tail);
    return may_cut ? CutTail(id, *opened, from, bytes, scan->end) : absl::OkStatus();
  }

  // Checksums depend on the store id, so a wrong one makes every record look damaged. Compaction
  // would then delete the segment as empty.
  absl::Status SetAside(uint64_t id) {
    ++result_.lost_records;
    Log(LogLevel::kError, "datastore.segment_set_aside",
        {{"directory", files_->directory()}, {"segment", id}});
    set_aside_.push_back(id);
    return absl::OkStatus();
  }

  // False: what the disk could not read is zeros, and so no record. An error if that is all of it.
  static absl::StatusOr<bool> ReadTail(File* file, uint64_t from, std::string* bytes) {
    absl::StatusOr<size_t> read = file->ReadAt(from, bytes->data(), bytes->size());
    if (read.ok()) bytes->resize(*read);
    if (read.ok()) return true;
    if (!absl::IsDataLoss(read.status())) return read.status();
    const absl::Status unreadable = read.status();
    bool any = false;
    for (size_t at = 0; at < bytes->size(); at += kBlockBytes) {
      const size_t size = std::min<size_t>(kBlockBytes, bytes->size() - at);
      read = file->ReadAt(from + at, bytes->data() + at, size);
      if (!read.ok() && !absl::IsDataLoss(read.status())) return read.status();
      const size_t good = read.value_or(0);
      std::memset(bytes->data() + at + good, 0, size - good);
      any = any || read.ok();
    }
    return any ? absl::StatusOr<bool>(false) : unreadable;
  }

  // `bytes` is what follows `from`, `end` the end of its last whole record.
  absl::Status CutTail(uint64_t id, const std::shared_ptr<File>& file, uint64_t from,
                       const std::string& bytes, uint64_t end) {
    const uint64_t size = from + bytes.size();
    const absl::StatusOr<uint64_t> on_disk = file->Size();
    if (!on_disk.ok()) return on_disk.status();
    // Shorter than the index knows: OpenActive moves on.
    if (*on_disk < end) return absl::OkStatus();
    result_.active = file;
    result_.active_id = id;
    result_.tail = end;
    result_.allocated = size;
    // Nothing but space taken in advance.
    if (bytes.find_first_not_of('\0', end - from) == std::string::npos) return absl::OkStatus();
    result_.allocated = end;
    Log(LogLevel::kWarning, "datastore.torn_tail_cut",
        {{"directory", files_->directory()}, {"segment", id}, {"bytes", size - end}});
    absl::Status status = file->Truncate(end);
    if (status.ok()) status = file->Sync();
    return status;
  }

  // The log goes on in its last segment, or in a new one where that is missing.
  absl::Status OpenActive() {
    if (result_.active == nullptr) {
      const uint64_t last =
          std::max(position_.segment, on_disk_.empty() ? uint64_t{0} : on_disk_.back());
      absl::StatusOr<std::shared_ptr<File>> file = files_->Create(last + 1);
      if (!file.ok()) return file.status();
      on_disk_.push_back(last + 1);
      result_.active = *std::move(file);
      result_.active_id = last + 1;
      result_.tail = 0;
    }
    const absl::Status synced = files_->Sync();
    if (!synced.ok()) return synced;
    StoreChanges changes(index_, segments_);
    changes.SetSize(result_.active_id, result_.tail);
    return changes.Apply({result_.active_id, result_.tail});
  }

  // Compares the segments that the index knows with those that there are.
  absl::Status ForgetMissing() {
    for (const uint64_t id : on_disk_) {
      // Nothing of it is alive, or the index would know it: it was about to be removed.
      if (!segments_->Has(id)) segments_->Set(id, {});
    }
    for (const uint64_t id : segments_->Ids()) {
      if (std::binary_search(on_disk_.begin(), on_disk_.end(), id)) continue;
      const absl::Status forgotten = Forget(id);
      if (!forgotten.ok()) return forgotten;
    }
    return absl::OkStatus();
  }

  // What was in a segment whose file is gone: nothing, if compaction removed it just before a
  // crash.
  absl::Status Forget(uint64_t segment) {
    uint64_t records = 0;
    while (true) {
      absl::StatusOr<std::vector<StoredRecord>> page =
          index_->StoredIn(segment, 0, kForgottenTogether);
      if (!page.ok()) return page.status();
      StoreChanges changes(index_, segments_);
      for (const StoredRecord& record : *page) {
        const absl::Status forgotten = Forget(record, &changes);
        if (!forgotten.ok()) return forgotten;
      }
      records += page->size();
      if (page->empty()) changes.EraseSegment(segment);
      const absl::Status applied = changes.Apply({result_.active_id, result_.tail});
      if (!applied.ok() || page->empty()) {
        if (records > 0) {
          Log(LogLevel::kError, "datastore.segment_missing",
              {{"directory", files_->directory()}, {"segment", segment}, {"records", records}});
        }
        return applied;
      }
    }
  }

  absl::Status Forget(const StoredRecord& record, StoreChanges* changes) {
    if (record.type == RecordType::kTombstone) {
      changes->EraseTombstone(record);
      return absl::OkStatus();
    }
    ++result_.lost_records;
    changes->EraseFragment(record.id, {record.at, record.length, false, {}});
    return absl::OkStatus();
  }

  SegmentFiles* const files_;
  const std::string& store_id_;
  Index* const index_;
  SegmentSet* const segments_;
  std::vector<uint64_t> on_disk_;  // in ascending order
  std::vector<uint64_t> set_aside_;
  Location position_;
  Recovered result_;
};

}  // namespace

absl::StatusOr<Recovered> RecoverLog(SegmentFiles* files, const std::string& store_id, Index* index,
                                     SegmentSet* segments) {
  return Recovery(files, store_id, index, segments).Run();
}

// The last record of the log is always in the index: it is a tombstone, or no tombstone follows it.
absl::StatusOr<bool> IsAheadOfLog(const Index& index, SegmentFiles* files,
                                  const std::string& store_id) {
  OPENEFS_ASSIGN_OR_RETURN(const Location position, index.Position());
  OPENEFS_ASSIGN_OR_RETURN(const std::vector<uint64_t> on_disk, files->List());
  const uint64_t last_segment = on_disk.empty() ? 0 : on_disk.back();
  if (position.segment != last_segment) return position.segment > last_segment;
  if (position.offset == 0) return false;
  std::optional<StoredRecord> last;
  while (true) {
    const uint64_t from = last ? last->at.offset + kRecordAlign : 0;
    OPENEFS_ASSIGN_OR_RETURN(const std::vector<StoredRecord> page,
                             index.StoredIn(last_segment, from, kReplayedTogether));
    if (page.empty()) break;
    last = page.back();
  }
  if (!last) return true;
  OPENEFS_ASSIGN_OR_RETURN(const std::shared_ptr<File> file,
                           files->Find(last_segment, Index::Reach::kDisk));
  // The header is enough. Damage to the fragment's bytes is no reason to rebuild the index.
  std::string header(DataOffsetOf(last->length), '\0');
  const absl::Status read = file->ReadAt(last->at.offset, header.data(), header.size()).status();
  if (absl::IsDataLoss(read)) return true;
  OPENEFS_RETURN_IF_ERROR(read);
  const ParsedRecord parsed = ParseRecord(header, RecordSeed(store_id, last_segment));
  return parsed.verdict == ParsedRecord::kNone || parsed.record.id != last->id;
}

}  // namespace openefs::datastore
