// Stand-ins for the services that jobs drive, to make them fail when a test wants them to.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/mutex.h"
#include "control/core/scheduler/job.h"

namespace openefs::control {

// Answers each operation with what `on_execute` fills in; a status of its own fails the call.
class FakeMetadata final : public metadata::MetadataClient {
 public:
  using OnExecute =
      std::function<absl::Status(GroupId, const pb::Operation&, pb::OperationResult&)>;

  explicit FakeMetadata(OnExecute on_execute) : on_execute_(std::move(on_execute)) {}

  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override {
    auto response = std::make_unique<pb::SegmentResponse>();
    absl::Status status;
    {
      MutexLock lock(mu_);
      for (const pb::Operation& operation : request->operations()) {
        if (status.ok()) {
          status = on_execute_(request->group(), operation, *response->add_results());
        }
      }
    }
    if (status.ok()) {
      done(std::move(response));
    } else {
      done(status);
    }
  }

 private:
  Mutex mu_;  // one call at a time
  const OnExecute on_execute_;
};

// Remembers what it was asked to rebuild.
class FakeBlobs final : public datastore::BlobClient {
 public:
  using OnRepaired = absl::AnyInvocable<void(absl::StatusOr<uint32_t>)>;

  void SetClusterMap(std::shared_ptr<const pb::ClusterMap> map) override {
    MutexLock lock(mu_);
    map_ = std::move(map);
    changed_.SignalAll();
  }
  void Write(BufferList, datastore::BlobTarget,
             absl::AnyInvocable<void(absl::StatusOr<datastore::WrittenBlob>)> done) override {
    done(absl::UnimplementedError("not of use here"));
  }
  void Read(datastore::BlobRange,
            absl::AnyInvocable<void(absl::StatusOr<BufferList>)> done) override {
    done(absl::UnimplementedError("not of use here"));
  }
  void Delete(std::vector<BlobId>, absl::AnyInvocable<void(absl::Status)> done) override {
    done(absl::UnimplementedError("not of use here"));
  }
  void Repair(BlobId id, uint32_t, uint32_t mask, OnRepaired done) override {
    repaired.emplace_back(id, mask);
    if ((mask & hanging) != 0 || repaired.size() > answers) {
      held.push_back(std::move(done));
    } else if (repair_error.ok()) {
      done(mask & repairable);
    } else {
      done(repair_error);
    }
  }
  uint64_t WaitForEpoch() {
    MutexLock lock(mu_);
    while (map_ == nullptr) changed_.Wait(mu_);
    return map_->epoch();
  }

  uint32_t repairable = ~0u;
  uint32_t hanging = 0;       // repairs of these fragments are not answered
  size_t answers = SIZE_MAX;  // nor is any after so many
  std::vector<OnRepaired> held;
  absl::Status repair_error;
  std::vector<std::pair<BlobId, uint32_t>> repaired;

 private:
  Mutex mu_;
  CondVar changed_;
  std::shared_ptr<const pb::ClusterMap> map_ ABSL_GUARDED_BY(mu_);
};

// A data node that has fragments to list, to give and to forget.
class FakeDataNode final : public datastore::DataNodeClient {
 public:
  void Put(FragmentId id, BufferList, const Requester&,
           absl::AnyInvocable<void(absl::Status)> done) override {
    MutexLock lock(mu_);
    CHECK(id.index == fragment);
    blobs.insert(id.blob);
    done(absl::OkStatus());
  }
  void Get(FragmentId id, uint32_t, uint32_t, const Requester&,
           absl::AnyInvocable<void(absl::StatusOr<Buffer>)> done) override {
    MutexLock lock(mu_);
    if (id.index != fragment || !blobs.contains(id.blob)) return done(absl::NotFoundError("none"));
    done(Buffer());
  }
  void Delete(std::vector<FragmentId> ids, absl::AnyInvocable<void(absl::Status)> done) override {
    MutexLock lock(mu_);
    if (silent) return;
    if (!error.ok()) return done(error);
    for (const FragmentId& id : ids) {
      CHECK(id.index == fragment);
      deleted.push_back(id.blob);
      blobs.erase(id.blob);
    }
    done(absl::OkStatus());
  }
  void DeleteLeft(std::vector<FragmentId> ids, uint64_t,
                  absl::AnyInvocable<void(absl::Status)> done) override {
    Delete(std::move(ids), std::move(done));
  }
  void Adopt(pb::AdoptPlacesRequest, absl::AnyInvocable<void(absl::Status)> done) override {
    done(absl::OkStatus());
  }
  void Status(absl::AnyInvocable<void(absl::StatusOr<pb::DataNodeStatus>)> done) override {
    MutexLock lock(mu_);
    if (silent) return;
    if (!error.ok()) return done(error);
    pb::DataNodeStatus status = reported;
    status.set_corrupt_blocks(damage);
    status.set_restart_id(restart_id);
    done(status);
  }
  void List(pb::ListFragmentsRequest request,
            absl::AnyInvocable<void(absl::StatusOr<pb::ListFragmentsResponse>)> done) override {
    ++lists;
    if (on_list) on_list();
    MutexLock lock(mu_);
    if (silent) return;
    if (!error.ok()) return done(error);
    pb::ListFragmentsResponse response;
    auto it = blobs.upper_bound(FromProto(request.after()));
    const uint32_t limit = std::min(request.limit(), page);
    for (uint32_t n = 0; it != blobs.end() && n < limit; ++it, ++n) {
      pb::ListFragmentsResponse::Entry* entry = response.add_entries();
      *entry->mutable_fragment()->mutable_blob() = ToProto(*it);
      entry->mutable_fragment()->set_index(fragment);
      entry->set_corrupt(corrupt.contains(*it));
    }
    response.set_end(it == blobs.end());
    done(std::move(response));
  }

  std::set<BlobId> blobs;  // of each it has this fragment
  uint32_t fragment = 0;
  std::set<BlobId> corrupt;  // of those
  uint64_t damage = 0;       // as it counts it
  uint64_t restart_id = 0;
  pb::DataNodeStatus reported;  // the rest of its status
  uint32_t page = ~0u;          // never lists more at once
  std::function<void()> on_list;
  absl::Status error;   // of every call
  bool silent = false;  // never answers
  int lists = 0;
  std::vector<BlobId> deleted;

 private:
  Mutex mu_;  // one call at a time
};

// One placement group (id 1) over nodes 1, 2, ... with the given states, one file system per group.
inline std::shared_ptr<pb::ClusterState> Cluster(const std::vector<pb::NodeStatus>& nodes,
                                                 const std::vector<GroupId>& groups = {1}) {
  static std::atomic<uint64_t> epoch = 0;
  auto state = std::make_shared<pb::ClusterState>();
  state->mutable_map()->set_epoch(++epoch);
  pb::PlacementGroup* placement = state->mutable_map()->add_placement_groups();
  placement->set_id(1);
  placement->set_code(nodes.size() == 6 ? pb::RS_3_3 : pb::RS_1_2);
  for (const pb::NodeStatus status : nodes) {
    pb::DataNode* node = state->mutable_map()->add_data_nodes();
    node->set_node_id(static_cast<uint32_t>(state->map().data_nodes_size()));
    node->set_status(status);
    placement->add_node_ids(node->node_id());
  }
  for (const GroupId group : groups) state->add_file_systems()->add_groups(group);
  return state;
}

// A job with all it needs.
struct JobFixture {
  JobFixture(std::unique_ptr<Job> the_job, metadata::ClusterStatePtr state,
             FakeMetadata::OnExecute on_execute)
      : job(std::move(the_job)), metadata(std::move(on_execute)) {
    context.cluster = std::move(state);
    context.data_node_patience_ms = 20;
    for (const pb::DataNode& node : context.cluster->map().data_nodes()) {
      nodes[node.node_id()] = std::make_shared<FakeDataNode>();
      nodes[node.node_id()]->fragment = node.node_id() - 1;
    }
  }

  std::unique_ptr<Job> job;
  FakeMetadata metadata;
  FakeBlobs blobs;
  std::map<NodeId, std::shared_ptr<FakeDataNode>> nodes;
  ConnectDataNode connect = [this](const pb::DataNode& node) { return nodes.at(node.node_id()); };
  ManualClock clock;
  metrics::Counter items;
  JobContext context{metadata, blobs, connect, clock, std::make_shared<StopSignal>(),
                     nullptr,  items};

  absl::StatusOr<RoundEnd> Run() { return job->RunRound(context); }
};

}  // namespace openefs::control
