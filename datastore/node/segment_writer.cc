#include "datastore/node/segment_writer.h"

#include <algorithm>
#include <utility>

#include "common/clock.h"
#include "common/log.h"
#include "common/thread_name.h"
#include "datastore/node/commit_batch.h"

namespace openefs::datastore {
namespace {

// What one sync makes durable. This is the depth of the fair queue: a small write waits for the
// batch before it and for its own.
constexpr uint64_t kMaxBatchBytes = 4u << 20;

// What may wait: a second or so of a slow disk. Beyond it callers are told to come again.
constexpr uint64_t kMaxQueuedBytes = 128u << 20;

// Space taken in advance: one new file size in 16 MiB is not noticed, and a node that is idle keeps
// little from others on the same disk.
constexpr uint64_t kPreallocateBytes = 16u << 20;

uint64_t LogBytes(const Work& work) {
  struct Visitor {
    uint64_t operator()(const PutWork& work) {
      return PutRecordBytes(static_cast<uint32_t>(TotalBytes(work.bytes)));
    }
    uint64_t operator()(const DeleteWork& work) { return work.ids.size() * kTombstoneBytes; }
    uint64_t operator()(const MoveWork& work) { return work.from.Bytes(); }
    uint64_t operator()(const MoveTombstoneWork&) { return kTombstoneBytes; }
    uint64_t operator()(const MarkWork&) { return 0; }
    uint64_t operator()(const DropSegmentWork&) { return 0; }
    uint64_t operator()(const SealWork&) { return 0; }
  };
  return std::visit(Visitor{}, work);
}

absl::Status DiskFailed() {
  return absl::InternalError("the disk failed: this data node acknowledges nothing any more");
}

}  // namespace

SegmentWriter::SegmentWriter(SegmentWriterOptions options, SegmentFiles* files, Index* index,
                             SegmentSet* segments, const Recovered& recovered, DiskHealth* health,
                             NodeMetrics* metrics)
    : options_(std::move(options)),
      files_(files),
      index_(index),
      segments_(segments),
      health_(health),
      metrics_(metrics),
      active_(recovered.active),
      tail_(recovered.tail),
      allocated_(recovered.allocated),
      active_id_(recovered.active_id),
      thread_([this] { Run(); }) {}

SegmentWriter::~SegmentWriter() {
  {
    MutexLock lock(mu_);
    stopping_ = true;
  }
  work_->condition.SignalAll();
  thread_.join();
}

void SegmentWriter::Submit(Work work, Done done) {
  const uint64_t bytes = LogBytes(work);
  const auto* put = std::get_if<PutWork>(&work);
  const Requester requester = put != nullptr ? put->requester : Requester();
  absl::Status refused;
  {
    MutexLock lock(mu_);
    if (health_->failing()) {
      refused = DiskFailed();
    } else if (queued_bytes_ > 0 &&
               !queue_.HasRoom(requester, queued_bytes_ + bytes, kMaxQueuedBytes)) {
      refused = absl::UnavailableError("data node busy: too many bytes wait to be written");
    } else {
      queued_bytes_ += bytes;
      metrics_->queued_bytes.Set(static_cast<int64_t>(queued_bytes_));
      const bool is_mark = std::holds_alternative<MarkWork>(work);
      Item item = {std::move(work), bytes, std::move(done), absl::OkStatus()};
      // A repair that overtook the mark would take the corrupt fragment for a good copy.
      is_mark ? queue_.PutBack(std::move(item)) : queue_.Push(requester, std::move(item), bytes);
    }
  }
  if (!refused.ok()) return done(refused);
  if (put == nullptr || !Turn::Defer(work_)) work_->condition.Signal();
}

void SegmentWriter::Run() {
  NameThread("segment-writer");
  while (true) {
    std::vector<Item> items = Take();
    if (items.empty()) return;
    health_->write_timer().Begin(SystemClock::Get()->MonotonicMs());
    Commit(items);
    health_->write_timer().End(SystemClock::Get()->MonotonicMs());
    const Turn one_reply_message;
    for (Item& item : items) item.done(item.result);
  }
}

// Everything that waits and fits one batch and the active segment; at least one item. Empty: stop.
std::vector<SegmentWriter::Item> SegmentWriter::Take() {
  std::vector<Item> items;
  MutexLock lock(mu_);
  while (queue_.empty() && !stopping_) work_->condition.Wait(mu_);
  const uint64_t room = options_.segment_bytes - std::min(tail_, options_.segment_bytes);
  uint64_t limit = std::min(kMaxBatchBytes, room);
  // The first does not fit: there will be a new segment.
  if (!queue_.empty() && queue_.front().bytes > limit) limit = queue_.front().bytes;
  uint64_t taken = 0;
  while (!queue_.empty() && taken + queue_.front().bytes <= limit) {
    taken += queue_.front().bytes;
    items.push_back(queue_.Pop());
  }
  queued_bytes_ -= taken;
  metrics_->queued_bytes.Set(static_cast<int64_t>(queued_bytes_));
  return items;
}

void SegmentWriter::Commit(std::vector<Item>& items) {
  uint64_t expected = 0;
  for (const Item& item : items) expected += item.bytes;
  const bool seal = std::any_of(items.begin(), items.end(), [](const Item& item) {
    return std::holds_alternative<SealWork>(item.work);
  });
  absl::Status status =
      failing() ? DiskFailed() : MakeRoom(seal ? options_.segment_bytes : expected);
  if (status.ok()) {
    (void)CheckSpace();
    CommitBatch batch(index_, segments_, active_id_, tail_,
                      RecordSeed(options_.store_id, active_id_), full());
    for (Item& item : items) {
      item.result = batch.Add(item.work);
      if (absl::IsInternal(item.result)) status = Fail(item.result);
    }
    if (status.ok() && batch.bytes() > 0)
      status = Append(batch.TakePieces(), batch.bytes(), batch.IsBulk());
    if (status.ok()) {
      status = batch.Apply();
      if (!status.ok()) status = Fail(status);
    }
    if (status.ok()) {
      tail_ += batch.bytes();
      metrics_->log_bytes.Add(batch.bytes());
      metrics_->batched.Add(items.size());
    }
  }
  if (status.ok()) return;
  for (Item& item : items) item.result = status;
}

// Starts a new segment when the active one has no room for `bytes`. A batch never spans two.
absl::Status SegmentWriter::MakeRoom(uint64_t bytes) {
  if (tail_ == 0 || tail_ + bytes <= options_.segment_bytes) return absl::OkStatus();
  return Roll();
}

// Takes the space of the active segment in steps, so that few syncs have to make a new file size
// durable as well.
void SegmentWriter::Preallocate(uint64_t end) {
  if (end <= allocated_) return;
  const uint64_t ahead = full() ? 0 : kPreallocateBytes;
  const uint64_t wanted = std::min(allocated_ + ahead, options_.segment_bytes);
  if (wanted > end) active_->Preallocate(wanted);
  allocated_ = std::max(wanted, end);
}

absl::Status SegmentWriter::Roll() {
  const uint64_t id = active_id_ + 1;
  // Gives back what it took in advance; if that fails it only takes more room.
  (void)active_->Truncate(tail_);
  absl::StatusOr<std::shared_ptr<File>> file = files_->Create(id);
  if (!file.ok()) {
    // Too little space, or too many open files: both may pass.
    const bool may_pass =
        absl::IsResourceExhausted(file.status()) || absl::IsUnavailable(file.status());
    return may_pass ? file.status() : Fail(file.status());
  }
  absl::Status status = files_->Sync();
  if (!status.ok()) return Fail(status);
  segments_->Set(id, {});
  active_ = *std::move(file);
  appender_.Reset();
  active_id_ = id;
  tail_ = 0;
  allocated_ = 0;
  // Keeps what a restart has to replay to about one segment.
  status = index_->Flush(/*wait=*/false);
  return status.ok() ? status : Fail(status);
}

absl::Status SegmentWriter::Append(std::vector<iovec> pieces, uint64_t bytes, bool is_direct) {
  Preallocate(tail_ + bytes);
  const int64_t started_ns = SystemClock::Get()->MonotonicNs();
  absl::Status status = appender_.Append(*active_, tail_, std::move(pieces), is_direct);
  if (absl::IsResourceExhausted(status)) {
    // Nothing of it was acknowledged: put the log back to where it was and go on.
    const absl::Status cut = active_->Truncate(tail_);
    allocated_ = tail_;
    if (reserve_.NoteRefused()) TellSpace(reserve_, files_->directory(), 0);
    return cut.ok() ? status : Fail(cut);
  }
  // Also a sync that says "no space": what was written may be gone from the cache as well.
  if (status.ok()) status = active_->Sync();
  metrics_->sync.ObserveNs(SystemClock::Get()->MonotonicNs() - started_ns);
  return status.ok() ? status : Fail(status);
}

uint64_t SegmentWriter::CheckSpace() {
  const uint64_t free_bytes = files_->FreeBytes();
  if (reserve_.Note(free_bytes)) TellSpace(reserve_, files_->directory(), free_bytes);
  const std::string& outside = options_.index_directory;
  const uint64_t for_index =
      outside.empty() ? free_bytes : options_.index_files->FreeBytes(outside).value_or(0);
  index_free_bytes_ = for_index;
  if (!outside.empty() && index_reserve_.Note(for_index)) {
    TellSpace(index_reserve_, outside, for_index);
  }
  return free_bytes;
}

void SegmentWriter::TellSpace(const DiskReserve& reserve, const std::string& directory,
                              uint64_t free_bytes) const {
  const bool is_full = reserve.full();
  Log(is_full ? LogLevel::kWarning : LogLevel::kInfo,
      is_full ? "datastore.disk_full" : "datastore.disk_has_room",
      {{"node", options_.node_id},
       {"directory", directory},
       {"free_bytes", free_bytes},
       {"reserve_bytes", options_.reserve_bytes}});
}

// After this nothing is acknowledged until the process starts again: what the disk holds of the
// last writes is unknown, and writing them again cannot make it known.
absl::Status SegmentWriter::Fail(const absl::Status& why) {
  health_->Fail(why);
  return DiskFailed();
}

}  // namespace openefs::datastore
