#include "datastore/node/local_data_node.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <future>
#include <map>
#include <system_error>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/blob_ids.h"
#include "common/clock.h"
#include "common/disk/physical_disks.h"
#include "common/disk/sick_disk_detector.h"
#include "common/disk_reserve.h"
#include "common/files.h"
#include "common/log.h"
#include "common/random.h"
#include "common/return_if_error.h"
#include "common/spare_copy.h"
#include "common/this_build.h"
#include "common/upgrade_hold.h"
#include "datastore/node/recovery.h"

namespace openefs::datastore {
namespace {

// Waiting reads hold no bytes yet; more than this is longer than any caller waits.
constexpr size_t kMaxQueuedReads = 4096;
// A read that has waited longer is refused, so that the disk does no work for a caller that has
// left. It is half of the callers' timeout (remote_data_node_client.cc).
constexpr int64_t kLongestReadWaitNs = 5'000'000'000;

constexpr size_t kStoreIdBytes = 16;
constexpr uint32_t kMaxListed = 10'000;
constexpr size_t kMaxDeletes = 4096;  // per call: one batch of tombstones stays below a fragment
// With more findings between two polls, reconciliation checks the whole node.
constexpr size_t kMaxReportedDamage = 128;
constexpr char kCleanStopFile[] = "/clean_stop";

uint64_t CapacityOrZero(const std::string& directory) {
  std::error_code unknown;
  const std::filesystem::space_info space = std::filesystem::space(directory, unknown);
  return unknown ? 0 : space.capacity;
}

}  // namespace

absl::Status CheckStore(const DataNode& node, const std::string& store_id) {
  if (node.store_id() == store_id) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("the request is for store ", absl::BytesToHexString(store_id),
                   ", but this is store ", absl::BytesToHexString(node.store_id())));
}

absl::StatusOr<std::unique_ptr<DataNode>> OpenDataNode(DataNodeOptions options) {
  LocalDataNodeOptions local;
  local.node = std::move(options);
  absl::StatusOr<std::unique_ptr<LocalDataNode>> node = LocalDataNode::Open(std::move(local));
  if (!node.ok()) return node.status();
  return std::unique_ptr<DataNode>(*std::move(node));
}

absl::StatusOr<std::unique_ptr<LocalDataNode>> LocalDataNode::Open(LocalDataNodeOptions options) {
  std::unique_ptr<LocalDataNode> node(new LocalDataNode(std::move(options)));
  const absl::Status status = node->Start();
  if (!status.ok()) return status;
  return node;
}

LocalDataNode::LocalDataNode(LocalDataNodeOptions options)
    : options_(std::move(options)),
      metrics_(options_.node.node_id),
      health_(options_.node.directory),
      files_(options_.files, absl::StrCat(options_.node.directory, "/segments"),
             options_.max_open_segments) {}

absl::Status LocalDataNode::Start() {
  const DataNodeOptions& node = options_.node;
  const std::string identity_files[] = {node.directory + "/STORE", node.directory + "/store_id"};
  for (const std::string& path : identity_files)
    OPENEFS_RETURN_IF_ERROR(RestoreFromSpareCopy(path));
  absl::StatusOr<std::unique_ptr<StoreDirectory>> directory =
      StoreDirectory::Open(node.directory, {{"role", "datanode"},
                                            {"node", absl::StrCat(node.node_id)},
                                            {"cluster", absl::BytesToHexString(node.cluster_id)}});
  if (!directory.ok()) return directory.status();
  directory_ = *std::move(directory);
  struct stat volume {};
  if (::stat(node.directory.c_str(), &volume) == 0) volume_id_ = volume.st_dev;
  absl::Status status = LoadStoreId();
  if (!status.ok()) return status;
  auto adopted = AdoptedPlaces::Open(absl::StrCat(node.directory, "/adopted_places"));
  if (!adopted.ok()) return adopted.status();
  adopted_ = *std::move(adopted);
  status = OpenIndex();
  if (!status.ok()) return status;
  absl::StatusOr<Recovered> recovered = RecoverLog(&files_, store_id_, index_.get(), &segments_);
  if (!recovered.ok()) return recovered.status();
  // Only now are they known to be right. A full disk must not keep the node from starting.
  for (const std::string& path : identity_files) KeepSpareCopy(path).IgnoreError();
  corrupt_blocks_ = recovered->lost_records;
  status = TakeCleanStop(recovered->lost_records);
  if (!status.ok()) return status;
  index_->WaitForRoom(true);

  writer_ = std::make_unique<SegmentWriter>(
      SegmentWriterOptions{node.node_id, store_id_, node.segment_bytes, node.reserve_bytes,
                           node.index_directory, options_.index_files},
      &files_, index_.get(), &segments_, *recovered, &health_, &metrics_);
  reader_ = std::make_unique<FragmentReader>(
      index_.get(), &files_, &health_,
      [this](const FragmentId& id, const Location& at, FragmentReader::Finding finding) {
        OnFinding(id, at, finding);
      });
  compactor_ = std::make_unique<Compactor>(&files_, index_.get(), &segments_, reader_.get(),
                                           writer_.get(), &metrics_);
  scrubber_ = std::make_unique<Scrubber>(absl::StrCat(node.directory, "/scrub_progress"),
                                         index_.get(), &segments_, reader_.get(), &metrics_);
  pool_ = std::make_unique<WorkerPool>(static_cast<int>(node.read_depth), kMaxQueuedReads);
  if (node.watch_disk) probe_ = std::make_unique<DiskProbe>(options_.files, node.directory);
  if (node.watch_disk && index_place_.is_outside()) {
    index_probe_ = std::make_unique<DiskProbe>(options_.index_files, index_place_.directory);
  }
  if (options_.maintain) {
    maintenance_ = std::make_unique<Maintenance>(compactor_.get(), scrubber_.get(),
                                                 [this] { metrics_.Show(Status()); });
  }
  return absl::OkStatus();
}

// Made when the directory is formatted; records of the log are bound to it.
absl::Status LocalDataNode::LoadStoreId() {
  const std::string path = absl::StrCat(options_.node.directory, "/store_id");
  absl::StatusOr<std::string> id = ReadDurableFile(path, kStoreIdBytes);
  if (absl::IsNotFound(id.status())) {
    const absl::StatusOr<std::vector<uint64_t>> segments = files_.List();
    if (!segments.ok()) return segments.status();
    if (!segments->empty()) {
      return absl::FailedPreconditionError(
          absl::StrCat("data directory ", options_.node.directory, " has lost its store_id file"));
    }
    store_id_ = SystemRandom::Get()->Bytes(kStoreIdBytes);
    return WriteFileDurably(path, store_id_);
  }
  if (!id.ok()) return id.status();
  if (id->size() != kStoreIdBytes) {
    return absl::FailedPreconditionError(absl::StrCat(path, " is damaged"));
  }
  store_id_ = *std::move(id);
  restart_id_ = SystemRandom::Get()->Next64();
  return absl::OkStatus();
}

absl::Status LocalDataNode::OpenIndex() {
  const auto fits_log = [this](const std::string& path) -> absl::StatusOr<bool> {
    DiskHealth health(path);
    OPENEFS_ASSIGN_OR_RETURN(const auto index, Index::Open(path, &health, options_.index_disk));
    const absl::StatusOr<bool> is_ahead = IsAheadOfLog(*index, &files_, store_id_);
    if (health.failing()) return false;
    if (!is_ahead.ok()) return is_ahead.status();
    return !*is_ahead;
  };
  OPENEFS_ASSIGN_OR_RETURN(index_place_, PlaceIndex(options_.node, store_id_, fits_log));
  OPENEFS_ASSIGN_OR_RETURN(index_,
                           Index::Open(index_place_.IndexPath(), &health_, options_.index_disk));
  return absl::OkStatus();
}

// The file is removed before the first write, so that a crash of this run leaves none.
absl::Status LocalDataNode::TakeCleanStop(uint64_t lost_records) {
  const std::string path = options_.node.directory + kCleanStopFile;
  const absl::StatusOr<std::string> stored = ReadSmallFile(path);
  if (absl::IsNotFound(stored.status())) return absl::OkStatus();
  const SegmentTotals totals = segments_.Totals();
  pb::CleanStop stop;
  if (stored.ok() && stop.ParseFromString(*stored) && lost_records == 0 &&
      stop.fragments() == totals.fragments && stop.live_bytes() == totals.live_bytes) {
    clean_stop_ = stop;
  }
  std::error_code error;
  std::filesystem::remove(path, error);
  if (error)
    return absl::InternalError(absl::StrCat("cannot remove ", path, ": ", error.message()));
  return SyncDirectory(options_.node.directory);
}

void LocalDataNode::RecordCleanStop() {
  const SegmentTotals totals = segments_.Totals();
  pb::CleanStop stop;
  stop.set_restart_id(restart_id_);
  stop.set_corrupt_blocks(corrupt_blocks_);
  stop.set_fragments(totals.fragments);
  stop.set_live_bytes(totals.live_bytes);
  // Without the file, the next start counts as one after a crash.
  WriteFileDurably(options_.node.directory + kCleanStopFile, stop.SerializeAsString())
      .IgnoreError();
}

LocalDataNode::~LocalDataNode() {
  const bool has_started = writer_ != nullptr;
  if (index_ != nullptr) index_->WaitForRoom(false);  // the next start replays what has none
  maintenance_.reset();
  pool_.reset();
  writer_.reset();
  if (index_ == nullptr || crash_) return;
  const absl::Status flushed = index_->Flush(/*wait=*/true);
  if (!flushed.ok()) {  // the next start replays more
    Log(LogLevel::kWarning, "datastore.index_flush_failed", {{"error", flushed.ToString()}});
  } else if (has_started && !health_.failing()) {
    RecordCleanStop();
  }
}

void LocalDataNode::Put(FragmentId id, BufferList bytes, const Requester& requester,
                        absl::AnyInvocable<void(absl::Status)> done) {
  PutWithCrc(id, std::move(bytes), std::nullopt, requester, std::move(done));
}

void LocalDataNode::PutWithCrc(FragmentId id, BufferList bytes, std::optional<uint32_t> crc32c,
                               const Requester& requester,
                               absl::AnyInvocable<void(absl::Status)> done) {
  if (TotalBytes(bytes) > kMaxFragmentBytes) {
    return done(absl::InvalidArgumentError("fragment too large"));
  }
  BlockCrcs crcs = CrcsOf(bytes);
  const auto length = static_cast<uint32_t>(TotalBytes(bytes));
  if (crc32c.has_value() && *crc32c != CrcOfFragment(crcs, length))
    return done(absl::UnavailableError("fragment corrupted in transit"));
  const int64_t started_ns = SystemClock::Get()->MonotonicNs();
  writer_->Submit(PutWork{id, std::move(bytes), std::move(crcs), requester},
                  [this, started_ns, length, done = std::move(done)](absl::Status status) mutable {
                    metrics_.put.ObserveNs(SystemClock::Get()->MonotonicNs() - started_ns);
                    if (status.ok()) metrics_.put_bytes.Add(length);
                    done(std::move(status));
                  });
}

void LocalDataNode::Get(FragmentId id, uint32_t offset, uint32_t length, const Requester& requester,
                        absl::AnyInvocable<void(absl::StatusOr<Buffer>)> done) {
  GetWithCrc(id, offset, length, requester,
             [done = std::move(done)](absl::StatusOr<Buffer> bytes, uint32_t) mutable {
               done(std::move(bytes));
             });
}

// What is in the page cache is read at once, on the caller's thread: a copy and a checksum cost
// less than waking another thread. The rest goes to threads that may wait for the disk.
void LocalDataNode::GetWithCrc(FragmentId id, uint32_t offset, uint32_t length,
                               const Requester& requester, BytesAndCrc done) {
  const int64_t started_ns = SystemClock::Get()->MonotonicNs();
  std::optional<IndexEntry> found;
  absl::StatusOr<Buffer> cached =
      reader_->Read(id, offset, length, Index::Reach::kCacheOnly, &found);
  if (!absl::IsUnavailable(cached.status()))
    return AnswerGet(started_ns, found, offset, std::move(cached), done);
  metrics_.uncached_reads.Add();
  auto callback = std::make_shared<BytesAndCrc>(std::move(done));
  WorkerPool::Job job = [this, id, offset, length, started_ns, callback,
                         queued_ns = options_.clock->MonotonicNs(),
                         found = std::move(found)](bool) mutable {
    if (options_.clock->MonotonicNs() - queued_ns > kLongestReadWaitNs)
      return (*callback)(absl::AbortedError("data node busy: the read has waited too long"), 0);
    absl::StatusOr<Buffer> bytes = reader_->Read(id, offset, length, Index::Reach::kDisk, &found);
    AnswerGet(started_ns, found, offset, std::move(bytes), *callback);
  };
  if (!pool_->Submit(job, requester, length))
    (*callback)(absl::AbortedError("data node busy: too many reads"), 0);
}

void LocalDataNode::AnswerGet(int64_t started_ns, const std::optional<IndexEntry>& found,
                              uint32_t offset, absl::StatusOr<Buffer> bytes, BytesAndCrc& done) {
  metrics_.get.ObserveNs(SystemClock::Get()->MonotonicNs() - started_ns);
  if (!bytes.ok()) return done(std::move(bytes), 0);
  metrics_.get_bytes.Add(bytes->size());
  const uint32_t crc32c = CrcOfRange(found->crcs, offset, bytes->view());
  done(std::move(bytes), crc32c);
}

void LocalDataNode::Delete(std::vector<FragmentId> ids,
                           absl::AnyInvocable<void(absl::Status)> done) {
  if (ids.size() > kMaxDeletes) return done(absl::InvalidArgumentError("too many fragments"));
  writer_->Submit(DeleteWork{std::move(ids)}, std::move(done));
}

void LocalDataNode::DeleteLeft(std::vector<FragmentId> ids, uint64_t membership,
                               absl::AnyInvocable<void(absl::Status)> done) {
  for (const FragmentId& id : ids) {
    if (adopted_->MayDelete(id.blob.placement_group(), membership)) continue;
    return done(
        absl::FailedPreconditionError("the slot has since been assigned to this node again"));
  }
  Delete(std::move(ids), std::move(done));
}

// Deletions that were let in before may wait for the disk. The writer does them in order: once it
// has done this one, they are over, and what is listed is there to stay.
absl::Status LocalDataNode::Adopt(const pb::AdoptPlacesRequest& request) {
  if (absl::Status adopted = adopted_->Adopt(request); !adopted.ok()) return adopted;
  std::promise<absl::Status> over;
  Delete({}, [&over](absl::Status status) { over.set_value(std::move(status)); });
  return over.get_future().get();
}

absl::StatusOr<pb::ListFragmentsResponse> LocalDataNode::List(
    const pb::ListFragmentsRequest& request) {
  std::optional<BlobId> after;
  if (request.has_after()) after = FromProto(request.after());
  const uint32_t limit = std::clamp<uint32_t>(request.limit(), 1, kMaxListed);
  bool end = false;
  absl::StatusOr<std::vector<ListedFragment>> found = index_->List(after, limit, &end);
  if (!found.ok()) return found.status();
  pb::ListFragmentsResponse response;
  response.set_end(end);
  for (const ListedFragment& fragment : *found) {
    auto* entry = response.add_entries();
    *entry->mutable_fragment()->mutable_blob() = ToProto(fragment.id.blob);
    entry->mutable_fragment()->set_index(fragment.id.index);
    entry->set_length(fragment.length);
    entry->set_corrupt(fragment.corrupt);
  }
  return response;
}

pb::DataNodeStatus LocalDataNode::Status() {
  const SegmentTotals totals = segments_.Totals();
  pb::DataNodeStatus status;
  status.set_node_id(options_.node.node_id);
  status.set_store_id(store_id_);
  status.set_restart_id(restart_id_);
  status.set_volume_id(volume_id_);
  status.set_az(options_.node.az);
  *status.mutable_build() = ThisBuild();
  status.mutable_build()->set_upgrade_hold(FindUpgradeHold());
  status.set_fragments(totals.fragments);
  status.set_live_bytes(totals.live_bytes);
  status.set_dead_bytes(totals.size - std::min(totals.size, totals.live_bytes));
  ReportSpace(&status);
  if (clean_stop_.has_value()) *status.mutable_clean_stop() = *clean_stop_;
  {
    const MutexLock lock(damage_mu_);
    status.set_corrupt_blocks(corrupt_blocks_);
    for (const FragmentId& id : damaged_) {
      pb::FragmentId* const damaged = status.add_damaged();
      *damaged->mutable_blob() = ToProto(id.blob);
      damaged->set_index(id.index);
    }
  }
  status.set_failing(health_.failing());
  if (probe_ != nullptr) {
    // Batches differ in size, so only their stalls count. On a full disk the index waits for room,
    // and the node must stay up for deletions.
    const int64_t now_ms = SystemClock::Get()->MonotonicMs();
    const int64_t stall_ms = status.full() ? 0 : health_.write_timer().PendingMs(now_ms);
    const int64_t index_ms = index_probe_ == nullptr ? 0 : index_probe_->LatencyMs();
    status.set_disk_latency_ms(static_cast<uint32_t>(std::clamp<int64_t>(
        std::max({stall_ms, probe_->LatencyMs(), index_ms}), 1, kFailedDiskMs)));
  }
  return status;
}

// Free space and capacity are those of the data disk. Either disk makes the node low or full.
void LocalDataNode::ReportSpace(pb::DataNodeStatus* status) {
  const DataNodeOptions& node = options_.node;
  status->set_free_bytes(writer_->CheckSpace());
  status->set_capacity_bytes(CapacityOrZero(node.directory));
  status->set_kept_bytes(KeptBytes(status->capacity_bytes(), node.reserve_bytes));
  status->set_reserve_bytes(node.reserve_bytes);
  status->set_directory(node.directory);
  std::error_code unknown;
  status->set_directory_missing(status->free_bytes() == 0 &&
                                !std::filesystem::exists(node.directory, unknown) && !unknown);
  for (const std::string& disk : DisksBeneath(node.directory)) status->add_disks(disk);
  status->set_index_free_bytes(writer_->index_free_bytes());
  status->set_full(writer_->full());
  status->set_index_full(writer_->index_full());
  low_space_ =
      IsLowOnSpace(status->free_bytes(), status->capacity_bytes(), node.reserve_bytes, low_space_);
  index_low_space_ = index_place_.is_outside() &&
                     IsLowOnSpace(status->index_free_bytes(), CapacityOrZero(node.index_directory),
                                  node.reserve_bytes, index_low_space_);
  status->set_low_space(low_space_ || index_low_space_);
}

void LocalDataNode::OnFinding(const FragmentId& id, const Location& at,
                              FragmentReader::Finding finding) {
  const bool corrupt = finding != FragmentReader::Finding::kWhole;
  if (corrupt) {
    {
      const MutexLock lock(damage_mu_);
      ++corrupt_blocks_;
      damaged_.push_back(id);
      if (damaged_.size() > kMaxReportedDamage) damaged_.pop_front();
    }
    const bool unreadable = finding == FragmentReader::Finding::kUnreadable;
    Log(LogLevel::kError,
        unreadable ? "datastore.fragment_unreadable" : "datastore.fragment_corrupt",
        {{"node", options_.node.node_id},
         {"blob_high", id.blob.high},
         {"blob_low", id.blob.low},
         {"fragment", id.index},
         {"segment", at.segment},
         {"offset", at.offset}});
  }
  // Only a hint whether a Put may replace it; if it cannot be taken the next read finds it again.
  writer_->Submit(MarkWork{id, at, corrupt}, [](const absl::Status&) {});
}

}  // namespace openefs::datastore
