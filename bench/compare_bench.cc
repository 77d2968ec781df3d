// How fast a data node's fragments are compared with the metadata, on their real stores without a
// network: compare_bench DIRECTORY [FRAGMENTS]. One node has a fragment of every blob.
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string>

#include "common/check.h"
#include "control/cluster/repair/comparison.h"
#include "datastore/node/disk_health.h"
#include "datastore/node/index.h"
#include "metadata/contract/mutations.h"
#include "metadata/kv/kv.h"
#include "metadata/ops/driver/segment.h"
#include "metadata/schema/keys.h"
#include "proto/records.pb.h"

namespace openefs::control {
namespace {

constexpr uint64_t kBatch = 10'000;
constexpr uint32_t kBlobBytes = 1u << 20;
constexpr uint32_t kFragmentBytes = kBlobBytes / 3;
constexpr uint64_t kGroups = 128;         // placement groups
constexpr uint64_t kForgotten = 100'000;  // one of so many is not on the node

BlobId BlobAt(uint64_t i, uint64_t count) {
  return BlobId::Make(static_cast<uint16_t>(1 + i * kGroups / count), 1'700'000'000'000 + i, i);
}

class StoredMetadata final : public metadata::MetadataClient {
 public:
  explicit StoredMetadata(const std::string& directory) {
    auto engine = metadata::OpenRocksKv(directory);
    OPENEFS_CHECK(engine.ok());
    engine_ = *std::move(engine);
  }

  void Fill(uint64_t count) {
    pb::BlobRecord record;
    record.set_references(1);
    record.set_blob_length(kBlobBytes);
    for (uint64_t i = 0; i < count;) {
      metadata::KvWrites writes;
      for (; i < count && writes.size() < kBatch; ++i) {
        writes.emplace_back(metadata::keys::Blob(BlobAt(i, count)), record.SerializeAsString());
      }
      OPENEFS_CHECK(engine_->Write(writes).ok());
    }
  }

  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override {
    auto response = std::make_unique<pb::SegmentResponse>();
    metadata::Transaction txn(engine_->Snapshot());
    metadata::ApplyEnvironment environment;
    if (metadata::SegmentMutates(*request)) {  // repairs to be queued: counted by the caller
      response->add_results();
    } else {
      metadata::ReadSegment(txn, environment, *request, response.get());
    }
    done(std::move(response));
  }

 private:
  std::unique_ptr<metadata::KvEngine> engine_;
};

// Lists what a real node's index has.
class StoredFragments final : public datastore::DataNodeClient {
 public:
  explicit StoredFragments(const std::string& directory) {
    auto index = datastore::Index::Open(directory, &health_);
    OPENEFS_CHECK(index.ok());
    index_ = *std::move(index);
  }

  void Fill(uint64_t count) {
    datastore::IndexEntry entry;
    entry.length = kFragmentBytes;
    entry.crcs.assign(datastore::BlocksOf(kFragmentBytes), 0x12345678);
    for (uint64_t i = 0; i < count;) {
      datastore::IndexBatch batch;
      for (const uint64_t end = std::min(count, i + kBatch); i < end; ++i) {
        if (i % kForgotten == 0) continue;
        entry.at = {1 + i / 190, i % 190 * kFragmentBytes};
        batch.SetFragment({BlobAt(i, count), 0}, entry);
      }
      OPENEFS_CHECK(index_->Apply(batch).ok());
    }
    OPENEFS_CHECK(index_->Flush(/*wait=*/true).ok());
  }

  void List(pb::ListFragmentsRequest request,
            absl::AnyInvocable<void(absl::StatusOr<pb::ListFragmentsResponse>)> done) override {
    bool end = false;
    const auto listed = index_->List(FromProto(request.after()), request.limit(), &end);
    if (!listed.ok()) return done(listed.status());
    pb::ListFragmentsResponse response;
    response.set_end(end);
    for (const datastore::ListedFragment& fragment : *listed) {
      auto* entry = response.add_entries();
      *entry->mutable_fragment()->mutable_blob() = ToProto(fragment.id.blob);
      entry->mutable_fragment()->set_index(fragment.id.index);
    }
    done(std::move(response));
  }
  void Put(FragmentId, BufferList, const Requester&,
           absl::AnyInvocable<void(absl::Status)> done) override {
    done(absl::UnimplementedError("only lists"));
  }
  void Get(FragmentId, uint32_t, uint32_t, const Requester&,
           absl::AnyInvocable<void(absl::StatusOr<Buffer>)> done) override {
    done(absl::UnimplementedError("only lists"));
  }
  void Delete(std::vector<FragmentId>, absl::AnyInvocable<void(absl::Status)> done) override {
    done(absl::UnimplementedError("only lists"));
  }
  void Status(absl::AnyInvocable<void(absl::StatusOr<pb::DataNodeStatus>)> done) override {
    done(absl::UnimplementedError("only lists"));
  }

 private:
  datastore::DiskHealth health_{"here"};
  std::unique_ptr<datastore::Index> index_;
};

metadata::ClusterStatePtr OneNode() {
  auto state = std::make_shared<pb::ClusterState>();
  state->mutable_map()->add_data_nodes()->set_node_id(1);
  for (uint32_t id = 1; id <= kGroups; ++id) {
    pb::PlacementGroup* group = state->mutable_map()->add_placement_groups();
    group->set_id(id);
    group->set_code(pb::RS_3_3);
    for (const uint32_t node : {1, 0, 0, 0, 0, 0}) group->add_node_ids(node);
  }
  state->add_file_systems()->add_groups(1);
  return state;
}

void Main(const std::string& directory, uint64_t count) {
  StoredMetadata metadata(directory + "/metadata");
  const auto node = std::make_shared<StoredFragments>(directory + "/index");
  metadata.Fill(count);
  node->Fill(count);
  const ConnectDataNode connect = [&](const pb::DataNode&) { return node; };
  metrics::Counter items;
  // No blobs are read or written.
  const auto blobs = datastore::MakeBlobClient(connect, {}, SystemClock::Get());
  JobContext context{
      metadata,  *blobs, connect, *SystemClock::Get(), std::make_shared<StopSignal>(),
      OneNode(), items};
  Comparison comparison;
  const auto begin = std::chrono::steady_clock::now();
  uint64_t found = 0, lacking = 0;
  int stretches = 0;
  for (auto stretch = comparison.Next(context); stretch.ok() && stretch->has_value();
       stretch = comparison.Next(context)) {
    found += (*stretch)->fragments;
    lacking += (*stretch)->lacking.size();
    ++stretches;
  }
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - begin;
  std::printf("%llu fragments in %.1f s: %.0f/s, %.1f ms for each of %d stretches; %llu missing\n",
              static_cast<unsigned long long>(found), took.count(),
              static_cast<double>(found) / took.count(), took.count() * 1e3 / stretches, stretches,
              static_cast<unsigned long long>(lacking));
  OPENEFS_CHECK(found + lacking == count);
}

}  // namespace
}  // namespace openefs::control

int main(int argc, char** argv) {
  if (argc < 2) {
    std::fprintf(stderr, "usage: compare_bench DIRECTORY [FRAGMENTS]\n");
    return 2;
  }
  std::filesystem::create_directories(argv[1]);
  openefs::control::Main(argv[1], argc > 2 ? std::strtoull(argv[2], nullptr, 10) : 1'000'000);
}
