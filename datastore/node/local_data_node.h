// The data node itself, with what its tests need to hold: the file system below it and the
// background jobs, one step at a time.
#pragma once

#include <atomic>
#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/clock.h"
#include "common/disk/disk_probe.h"
#include "common/file_system.h"
#include "common/mutex.h"
#include "common/store_directory.h"
#include "common/worker_pool.h"
#include "datastore/node/adopted_places.h"
#include "datastore/node/compactor.h"
#include "datastore/node/data_node.h"
#include "datastore/node/disk_health.h"
#include "datastore/node/fragment_reader.h"
#include "datastore/node/index.h"
#include "datastore/node/index_place.h"
#include "datastore/node/maintenance.h"
#include "datastore/node/node_metrics.h"
#include "datastore/node/scrubber.h"
#include "datastore/node/segment_files.h"
#include "datastore/node/segment_set.h"
#include "datastore/node/segment_writer.h"

namespace openefs::datastore {

struct LocalDataNodeOptions {
  DataNodeOptions node;
  FileSystem* files = PosixFileSystem();
  rocksdb::Env* index_disk = nullptr;           // as Index::Open takes it
  FileSystem* index_files = PosixFileSystem();  // for the free space and probe of index_directory
  size_t max_open_segments = SegmentFiles::DefaultMaxOpen();
  bool maintain = true;                     // compact and scrub in the background
  const Clock* clock = SystemClock::Get();  // for the age of queued reads
};

class LocalDataNode final : public DataNode {
 public:
  static absl::StatusOr<std::unique_ptr<LocalDataNode>> Open(LocalDataNodeOptions options);
  ~LocalDataNode() override;

  const std::string& store_id() const override { return store_id_; }
  void Put(FragmentId id, BufferList bytes, const Requester& requester,
           absl::AnyInvocable<void(absl::Status)> done) override;
  void Get(FragmentId id, uint32_t offset, uint32_t length, const Requester& requester,
           absl::AnyInvocable<void(absl::StatusOr<Buffer>)> done) override;
  void PutWithCrc(FragmentId id, BufferList bytes, std::optional<uint32_t> crc32c,
                  const Requester& requester, absl::AnyInvocable<void(absl::Status)> done) override;
  void GetWithCrc(FragmentId id, uint32_t offset, uint32_t length, const Requester& requester,
                  BytesAndCrc done) override;
  void Delete(std::vector<FragmentId> ids, absl::AnyInvocable<void(absl::Status)> done) override;
  void DeleteLeft(std::vector<FragmentId> ids, uint64_t membership,
                  absl::AnyInvocable<void(absl::Status)> done) override;
  absl::Status Adopt(const pb::AdoptPlacesRequest& request) override;
  absl::StatusOr<pb::ListFragmentsResponse> List(const pb::ListFragmentsRequest& request) override;
  pb::DataNodeStatus Status() override;

  // Destroyed as if the process were killed: the index loses what it had not flushed.
  void CrashOnDestruction() { crash_ = true; }

  Compactor& compactor() { return *compactor_; }
  Scrubber& scrubber() { return *scrubber_; }
  const Index& index() const { return *index_; }
  const SegmentSet& segments() const { return segments_; }

 private:
  explicit LocalDataNode(LocalDataNodeOptions options);
  absl::Status Start();
  absl::Status LoadStoreId();
  absl::Status OpenIndex();
  absl::Status TakeCleanStop(uint64_t lost_records);
  void RecordCleanStop();
  void ReportSpace(pb::DataNodeStatus* status);
  void AnswerGet(int64_t started_ns, const std::optional<IndexEntry>& found, uint32_t offset,
                 absl::StatusOr<Buffer> bytes, BytesAndCrc& done);
  void OnFinding(const FragmentId& id, const Location& at, FragmentReader::Finding finding);

  // Constant once open. In the order in which they depend on each other.
  const LocalDataNodeOptions options_;
  NodeMetrics metrics_;
  std::unique_ptr<StoreDirectory> directory_;
  std::string store_id_;
  uint64_t restart_id_ = 0;  // as in DataNodeStatus
  std::optional<pb::CleanStop> clean_stop_;
  mutable std::atomic<bool> low_space_ = false;
  std::atomic<bool> index_low_space_ = false;
  uint64_t volume_id_ = 0;
  std::unique_ptr<AdoptedPlaces> adopted_;
  DiskHealth health_;
  SegmentFiles files_;
  IndexPlace index_place_;
  std::unique_ptr<Index> index_;
  SegmentSet segments_;
  std::unique_ptr<SegmentWriter> writer_;
  std::unique_ptr<FragmentReader> reader_;
  std::unique_ptr<Compactor> compactor_;
  std::unique_ptr<Scrubber> scrubber_;
  std::unique_ptr<WorkerPool> pool_;
  std::unique_ptr<DiskProbe> probe_;        // null without watch_disk
  std::unique_ptr<DiskProbe> index_probe_;  // null without index_directory too
  std::unique_ptr<Maintenance> maintenance_;

  Mutex damage_mu_;  // the count and the list change together
  std::atomic<uint64_t> corrupt_blocks_{0};
  std::deque<FragmentId> damaged_ ABSL_GUARDED_BY(damage_mu_);
  std::atomic<bool> crash_{false};
};

}  // namespace openefs::datastore
