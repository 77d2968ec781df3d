// The bookkeeping of 240 data nodes with full disks, computed and not stored: blob n of a placement
// group exists for every n up to `blobs`. It counts what jobs ask of it.
#pragma once

#include <algorithm>
#include <atomic>
#include <catch2/catch.hpp>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/control/support/fakes.h"

namespace openefs::control {

class LargeCluster {
 public:
  static constexpr uint32_t kNodes = 240;
  static constexpr uint32_t kPlacementGroups = 4'096;
  static constexpr uint64_t kFullGroupBlobs = 244'000;  // a petabyte in all

  static BlobId Blob(uint32_t group, uint64_t n) {
    return BlobId::Make(static_cast<uint16_t>(group), n, 0);
  }
  // Two nodes in each zone.
  static NodeId Holder(uint32_t group, uint32_t slot) {
    return (group + slot / 3 * (1 + group / 80 % 79)) % 80 * 3 + slot % 3 + 1;
  }

  LargeCluster(uint32_t placement_groups, uint64_t blobs_of_group, GroupId metadata_groups)
      : blobs(blobs_of_group) {
    state->mutable_map()->set_epoch(1);
    for (NodeId id = 1; id <= kNodes; ++id) {
      state->mutable_map()->add_data_nodes()->set_node_id(id);
      nodes_[id] = std::make_shared<Node>(this, id);
    }
    for (uint32_t id = 1; id <= placement_groups; ++id) {
      pb::PlacementGroup& group = *state->mutable_map()->add_placement_groups();
      group.set_id(id);
      group.set_code(pb::RS_3_3);
      for (uint32_t slot = 0; slot < 6; ++slot) {
        group.add_node_ids(Holder(id, slot));
        nodes_[Holder(id, slot)]->slots[id] = slot;
      }
    }
    for (GroupId id = 2; id <= metadata_groups; ++id) state->add_metadata_groups()->set_id(id);
    context.cluster = state;
  }

  void SetDown(NodeId id) {
    state->mutable_map()->mutable_data_nodes(static_cast<int>(id) - 1)->set_status(pb::NODE_DOWN);
  }
  size_t GroupsOf(NodeId id) const { return nodes_.at(id)->slots.size(); }

  const uint64_t blobs;
  const std::shared_ptr<pb::ClusterState> state = std::make_shared<pb::ClusterState>();
  std::function<GroupId(uint64_t n)> owner = [](uint64_t) { return kFirstNamespaceGroup; };
  std::set<std::pair<NodeId, BlobId>> missing;
  std::set<NodeId> unreconciled;
  std::map<BlobId, uint32_t> queued_repairs;  // with the mask of missing fragments
  std::map<GroupId, uint64_t> garbage;        // the length of each collection queue

  uint64_t listed_blobs = 0;
  uint64_t forgotten_blobs = 0;
  std::atomic<uint64_t> listed_fragments = 0;
  std::atomic<uint64_t> deleted_fragments = 0;
  std::atomic<uint64_t> deletions = 0;  // each is a sync of a data node

  FakeMetadata metadata{std::bind_front(&LargeCluster::Answer, this)};
  FakeBlobs blob_client;
  ConnectDataNode connect = [this](const pb::DataNode& node) { return nodes_.at(node.node_id()); };
  ManualClock clock;
  metrics::Counter items;
  JobContext context{metadata, blob_client, connect, clock, std::make_shared<StopSignal>(),
                     nullptr,  items};

 private:
  struct Node final : datastore::DataNodeClient {
    template <typename Result>
    using Done = absl::AnyInvocable<void(Result)>;

    Node(LargeCluster* of, NodeId node_id) : cluster(of), id(node_id) {}

    void List(pb::ListFragmentsRequest request,
              Done<absl::StatusOr<pb::ListFragmentsResponse>> done) override {
      const BlobId after = FromProto(request.after());
      pb::ListFragmentsResponse response;
      const auto has_room = [&] { return std::cmp_less(response.entries_size(), request.limit()); };
      for (auto slot = slots.lower_bound(after.placement_group()); slot != slots.end(); ++slot) {
        for (uint64_t n = FirstAfter(after, slot->first); n <= cluster->blobs && has_room(); ++n) {
          if (cluster->missing.contains({id, Blob(slot->first, n)})) continue;
          pb::FragmentId& fragment = *response.add_entries()->mutable_fragment();
          *fragment.mutable_blob() = ToProto(Blob(slot->first, n));
          fragment.set_index(slot->second);
        }
      }
      response.set_end(has_room());
      cluster->listed_fragments += static_cast<uint64_t>(response.entries_size());
      done(std::move(response));
    }
    void Delete(std::vector<FragmentId> ids, Done<absl::Status> done) override {
      ++cluster->deletions;
      cluster->deleted_fragments += ids.size();
      done(absl::OkStatus());
    }
    void Status(Done<absl::StatusOr<pb::DataNodeStatus>> done) override {
      pb::DataNodeStatus status;
      status.set_restart_id(cluster->unreconciled.count(id));
      done(std::move(status));
    }
    void Put(FragmentId, BufferList, const Requester&, Done<absl::Status> done) override {
      done(absl::UnimplementedError("it stores no bytes"));
    }
    void Get(FragmentId, uint32_t, uint32_t, const Requester&,
             Done<absl::StatusOr<Buffer>> done) override {
      done(absl::UnimplementedError("it stores no bytes"));
    }
    void DeleteLeft(std::vector<FragmentId>, uint64_t, Done<absl::Status> done) override {
      done(absl::UnimplementedError("no slot moves"));
    }
    void Adopt(pb::AdoptPlacesRequest, Done<absl::Status> done) override {
      done(absl::UnimplementedError("no slot moves"));
    }

    LargeCluster* const cluster;
    const NodeId id;
    std::map<uint32_t, uint32_t> slots;  // by placement group
  };

  static uint64_t FirstAfter(BlobId after, uint32_t group) {
    return after.placement_group() < group ? 1 : after.created_ms() + 1;
  }

  void ListBlobs(GroupId group, const pb::ListPlacedBlobs& list, pb::PlacedBlobsResult& result) {
    const uint32_t id = list.placement_group();
    uint64_t n = id == 0 ? blobs + 1 : FirstAfter(FromProto(list.after()), id);
    for (; n <= blobs && std::cmp_less(result.blobs_size(), list.limit()); ++n) {
      if (owner(n) != group) continue;
      pb::PlacedBlobsResult::Blob& blob = *result.add_blobs();
      *blob.mutable_id() = ToProto(Blob(id, n));
      blob.set_length(1 << 20);
      ++listed_blobs;
    }
    result.set_end(n > blobs);
  }

  // The blobs of a file go to all placement groups in turn. A key is the blob's number.
  void ListGarbage(GroupId group, const pb::ListCollectable& list, pb::CollectableResult& result) {
    uint64_t n = list.after().empty() ? collected_[group] : std::stoull(list.after());
    while (++n <= garbage[group] && std::cmp_less(result.blobs_size(), list.limit())) {
      pb::CollectableResult::Blob& blob = *result.add_blobs();
      blob.set_key(std::to_string(n));
      *blob.mutable_id() = ToProto(Blob(n % state->map().placement_groups_size() + 1, n));
    }
  }

  // The queue must fit into one page.
  void ListRepairs(pb::RepairsResult& result) const {
    for (const auto& [id, mask] : queued_repairs) {
      pb::RepairsResult::Repair& repair = *result.add_repairs();
      *repair.mutable_id() = ToProto(id);
      repair.set_missing_mask(mask);
    }
  }

  absl::Status Answer(GroupId group, const pb::Operation& op, pb::OperationResult& result) {
    if (op.has_get_cluster_state()) result.mutable_cluster_state()->mutable_map()->set_epoch(1);
    if (op.has_list_placed_blobs())
      ListBlobs(group, op.list_placed_blobs(), *result.mutable_placed_blobs());
    if (op.has_list_repairs()) ListRepairs(*result.mutable_repairs());
    if (op.has_list_collectable())
      ListGarbage(group, op.list_collectable(), *result.mutable_collectable());
    collected_[group] += static_cast<uint64_t>(op.finish_collect().keys_size());
    forgotten_blobs += static_cast<uint64_t>(op.finish_collect().keys_size());
    for (const pb::BlobId& id : op.check_blobs().blobs()) {
      const bool is_known = owner(FromProto(id).created_ms()) == group;
      result.mutable_check_blobs()->add_known(is_known);
      result.mutable_check_blobs()->add_blob_lengths(is_known ? 1 << 20 : 0);
    }
    return absl::OkStatus();
  }

  std::map<NodeId, std::shared_ptr<Node>> nodes_;
  std::map<GroupId, uint64_t> collected_;
};

}  // namespace openefs::control
