#include "tests/moves/control_process.h"

#include <bit>
#include <utility>

#include "control/cluster/repair/jobs.h"
#include "datastore/codes/code_table.h"
#include "metadata/contract/mutations.h"

namespace openefs::moves {

// Calls fail before or after they had their effect, or their caller is gone by then.
class ControlProcess::Metadata final : public metadata::MetadataClient {
 public:
  Metadata(World* world, StopSignal* signal) : world_(world), signal_(signal) {}

  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override {
    world_->Interleave();
    if (world_->faults() && world_->Chance(0.02)) return done(absl::UnavailableError("before"));
    const bool skipped = world_->options().planted == Planted::kNoFence &&
                         request->operations(0).has_fence_placement_groups();
    metadata::testing::TestGroup& group = world_->group(request->group());
    auto response = std::make_unique<pb::SegmentResponse>();
    if (skipped) {
      response->add_results();
    } else {
      *response = metadata::SegmentMutates(*request) ? group.Apply(*request) : group.Read(*request);
      Note(*request);
    }
    if (world_->faults() && world_->Chance(0.01)) {
      ++world_->counts().jobs_killed;
      signal_->Stop();
    }
    if (world_->faults() && world_->Chance(0.02)) return done(absl::UnavailableError("after"));
    done(std::move(response));
  }

 private:
  void Note(const pb::SegmentRequest& request) {
    bool gave_up = false;
    for (const pb::Operation& operation : request.operations()) {
      world_->counts().moves += operation.begin_moves().moves_size();
      for (const auto& advance : operation.advance_moves().advances()) gave_up |= advance.give_up();
    }
    world_->counts().given_up += gave_up ? 1 : 0;
    world_->Check("a job's operation", gave_up);
  }

  World* const world_;
  StopSignal* const signal_;
};

// Repairs as the real client does: both nodes of a place that moves get the fragment.
class ControlProcess::Blobs final : public datastore::BlobClient {
 public:
  explicit Blobs(World* world) : world_(world) {}

  void SetClusterMap(std::shared_ptr<const pb::ClusterMap> map) override {
    placement_ = world_->PlacementOf(*map);
  }
  void Write(BufferList, datastore::BlobTarget,
             absl::AnyInvocable<void(absl::StatusOr<datastore::WrittenBlob>)> done) override {
    done(absl::UnavailableError("not in this world"));
  }
  void Read(datastore::BlobRange,
            absl::AnyInvocable<void(absl::StatusOr<BufferList>)> done) override {
    done(absl::UnavailableError("not in this world"));
  }
  void Delete(std::vector<BlobId>, absl::AnyInvocable<void(absl::Status)> done) override {
    done(absl::UnavailableError("not in this world"));
  }
  void Repair(BlobId id, uint32_t, uint32_t mask,
              absl::AnyInvocable<void(absl::StatusOr<uint32_t>)> done) override {
    const datastore::PlacementGroup* group = placement_->Find(id.placement_group());
    if (group == nullptr) return done(absl::UnavailableError("no such group"));
    uint32_t there = 0;  // fragments that somebody has
    std::vector<size_t> lacking;
    uint32_t bad = 0;
    for (size_t i = 0; i < group->targets(); ++i) {
      const absl::Status had = Has(group->target(i), {id, group->fragment_of(i)});
      if (had.ok()) there |= 1u << group->fragment_of(i);
      if (!had.ok()) bad |= 1u << group->fragment_of(i);
      if (absl::IsNotFound(had) && (mask >> group->fragment_of(i) & 1)) lacking.push_back(i);
    }
    // What one node has of a place that moves the other one gets from there. The rest takes k
    // others.
    const bool readable = std::popcount(there) >= group->spec->k;
    std::erase_if(lacking,
                  [&](size_t i) { return !readable && (there >> group->fragment_of(i) & 1) == 0; });
    if (!readable && lacking.empty()) return done(absl::DataLossError("too few are left"));
    uint32_t durable = mask & there & ~bad;
    for (const size_t i : lacking) {
      const uint32_t fragment = group->fragment_of(i);
      group->target(i).client->Put({id, fragment}, {}, {}, [&](const absl::Status& status) {
        if (status.ok()) durable |= 1u << fragment;
      });
    }
    // Of a place that moves both nodes must have it.
    for (size_t i = 0; i < group->targets(); ++i) {
      const bool up = group->target(i).status == pb::NODE_UP;
      if (up && !Has(group->target(i), {id, group->fragment_of(i)}).ok()) {
        durable &= ~(1u << group->fragment_of(i));
      }
    }
    done(durable);
  }

 private:
  static absl::Status Has(const datastore::GroupMember& member, const FragmentId& id) {
    absl::Status had = absl::UnavailableError("down");
    if (member.status != pb::NODE_UP || member.client == nullptr) return had;
    member.client->Get(id, 0, 0, {},
                       [&](const absl::StatusOr<Buffer>& bytes) { had = bytes.status(); });
    return had;
  }

  World* const world_;
  std::shared_ptr<const datastore::Placement> placement_;
};

namespace {

class NodeClient final : public datastore::DataNodeClient {
 public:
  NodeClient(World* world, NodeId id, std::string store_id)
      : world_(world), id_(id), store_id_(std::move(store_id)) {}

  void Put(FragmentId id, BufferList, const Requester&,
           absl::AnyInvocable<void(absl::Status)> done) override {
    DataNodeState* node = Reach();
    if (node == nullptr) return done(absl::UnavailableError("down"));
    node->fragments.insert(id);
    done(absl::OkStatus());
  }
  void Get(FragmentId id, uint32_t, uint32_t, const Requester&,
           absl::AnyInvocable<void(absl::StatusOr<Buffer>)> done) override {
    DataNodeState* node = Reach();
    if (node == nullptr) return done(absl::UnavailableError("down"));
    if (!node->fragments.contains(id)) return done(absl::NotFoundError("no such fragment"));
    done(Buffer());
  }
  void Delete(std::vector<FragmentId> ids, absl::AnyInvocable<void(absl::Status)> done) override {
    DataNodeState* node = Reach();
    if (node == nullptr) return done(absl::UnavailableError("down"));
    for (const FragmentId& id : ids) node->fragments.erase(id);
    world_->Check("a deletion");
    done(absl::OkStatus());
  }
  void DeleteLeft(std::vector<FragmentId> ids, uint64_t membership,
                  absl::AnyInvocable<void(absl::Status)> done) override {
    if (Reach() == nullptr) return done(absl::UnavailableError("down"));
    if (world_->faults() && world_->Chance(0.5)) {
      world_->ArriveLate([world = world_, node = id_, store = store_id_, ids, membership] {
        (void)DeleteLeftOn(world, node, store, ids, membership);
      });
      return done(absl::DeadlineExceededError("no answer"));
    }
    done(DeleteLeftOn(world_, id_, store_id_, ids, membership));
  }
  void Adopt(pb::AdoptPlacesRequest request, absl::AnyInvocable<void(absl::Status)> done) override {
    DataNodeState* node = Reach();
    if (node == nullptr) return done(absl::UnavailableError("down"));
    for (const auto& adoption : request.adoptions()) {
      uint64_t& known = node->adopted[adoption.placement_group()];
      known = std::max(known, adoption.membership());
    }
    done(absl::OkStatus());
  }
  void List(pb::ListFragmentsRequest request,
            absl::AnyInvocable<void(absl::StatusOr<pb::ListFragmentsResponse>)> done) override {
    DataNodeState* node = Reach();
    if (node == nullptr) return done(absl::UnavailableError("down"));
    pb::ListFragmentsResponse response;
    const BlobId after{request.after().high(), request.after().low()};
    auto it = node->fragments.upper_bound({after, UINT32_MAX});
    for (BlobId last; it != node->fragments.end(); last = it->blob, ++it) {
      // A page ends between two blobs: the next one begins behind its last blob.
      if (response.entries_size() >= kPage && it->blob != last) break;
      auto* entry = response.add_entries();
      entry->mutable_fragment()->mutable_blob()->set_high(it->blob.high);
      entry->mutable_fragment()->mutable_blob()->set_low(it->blob.low);
      entry->mutable_fragment()->set_index(it->index);
      entry->set_length(world_->LengthOf(*it));
    }
    response.set_end(it == node->fragments.end());
    done(std::move(response));
  }
  void Status(absl::AnyInvocable<void(absl::StatusOr<pb::DataNodeStatus>)> done) override {
    done(pb::DataNodeStatus());
  }

 private:
  static constexpr int kPage = 7;

  static absl::Status DeleteLeftOn(World* world, NodeId id, const std::string& store_id,
                                   const std::vector<FragmentId>& ids, uint64_t membership) {
    DataNodeState* node = world->node(id);
    if (!node->up || node->store_id != store_id) return absl::UnavailableError("down");
    for (const FragmentId& fragment : ids) {
      const auto adopted = node->adopted.find(fragment.blob.placement_group());
      const bool late = adopted != node->adopted.end() && adopted->second > membership;
      if (late) ++world->counts().late_deletes;
      if (late && world->options().planted != Planted::kNoAdoption) {
        return absl::FailedPreconditionError("adopted since");
      }
      node->fragments.erase(fragment);
    }
    world->Check("what left a node was deleted");
    return absl::OkStatus();
  }

  // Null: it does not answer, or another store does.
  DataNodeState* Reach() {
    world_->Interleave();
    DataNodeState* node = world_->node(id_);
    if (node == nullptr || !node->up || node->store_id != store_id_) return nullptr;
    return world_->faults() && world_->Chance(0.02) ? nullptr : node;
  }

  World* const world_;
  const NodeId id_;
  const std::string store_id_;
};

}  // namespace

control::PoolSizing TinySizing(const Pool&) {
  return {.first_groups = kFirstGroups, .most_groups = 4 * kFirstGroups, .places_per_disk = 3};
}

std::shared_ptr<datastore::DataNodeClient> Connect(World* world, const pb::DataNode& node) {
  return std::make_shared<NodeClient>(world, node.node_id(), node.store_id());
}

ControlProcess::ControlProcess(World* world)
    : world_(world), connect_([world](const pb::DataNode& node) { return Connect(world, node); }) {
  Start();
}

ControlProcess::~ControlProcess() = default;

void ControlProcess::Start() {
  jobs_.clear();
  jobs_.push_back(control::MakeMovePlacesJob());
  jobs_.push_back(control::MakeRepairJob());
  jobs_.push_back(control::MakeCollectJob());
  jobs_.push_back(control::MakeCompareJob());
  if (world_->options().grows) jobs_.push_back(control::MakeGrowPoolsJob(TinySizing));
  jobs_.push_back(control::MakeAdmitDisksJob());
  signal_ = std::make_shared<StopSignal>();
  metadata_ = std::make_unique<Metadata>(world_, signal_.get());
  blobs_ = std::make_unique<Blobs>(world_);
}

void ControlProcess::Step() {
  if (busy_) return;
  if (state_ == nullptr || world_->Chance(0.5)) state_ = world_->NewestState();
  control::Job& admission = *jobs_.back();
  if (admission.HasWork(*state_) && world_->Chance(0.3)) return RunRound(admission);
  // Most of what happens is about moves.
  RunRound(*jobs_[world_->Chance(0.6) ? 0 : world_->Below(jobs_.size() - 1)]);
}

void ControlProcess::RunAll() {
  // A round that is killed replaces the jobs.
  for (size_t job = 0; job < jobs_.size(); ++job) Run(*jobs_[job]);
}

void ControlProcess::Run(control::Job& job) {
  state_ = world_->NewestState();
  RunRound(job);
}

void ControlProcess::Act(const std::function<void(control::JobContext&)>& act) {
  control::JobContext context{
      *metadata_, *blobs_, connect_, world_->clock(), signal_, world_->NewestState(), items_};
  act(context);
}

void ControlProcess::RunRound(control::Job& job) {
  busy_ = true;
  blobs_->SetClusterMap(std::shared_ptr<const pb::ClusterMap>(state_, &state_->map()));
  control::JobContext context{*metadata_, *blobs_, connect_, world_->clock(),
                              signal_,    state_,  items_};
  (void)job.RunRound(context);  // what failed is tried again
  busy_ = false;
  if (signal_->Stopped()) Start();  // another process takes its place
}

}  // namespace openefs::moves
