// A cold MiB is one fragment, counted at the data nodes behind the real blob client.
#include <atomic>
#include <catch2/catch.hpp>
#include <future>
#include <map>

#include "common/random.h"
#include "datastore/codes/code_table.h"
#include "metadata/schema/keys.h"
#include "tests/control/file_systems/lifecycle/lifecycle_world.h"

namespace openefs::control::life_cycle {
namespace {

class CountingDataNode final : public datastore::DataNodeClient {
 public:
  explicit CountingDataNode(std::atomic<int>* gets) : gets_(*gets) {}
  void Put(FragmentId id, BufferList bytes, const Requester&,
           absl::AnyInvocable<void(absl::Status)> done) override {
    for (const Buffer& buffer : bytes) fragments_[id.blob].append(buffer.view());
    done(absl::OkStatus());
  }
  void Get(FragmentId id, uint32_t offset, uint32_t length, const Requester&,
           absl::AnyInvocable<void(absl::StatusOr<Buffer>)> done) override {
    ++gets_;
    done(Buffer::Copy(fragments_.at(id.blob).substr(offset, length)));
  }
  void Delete(std::vector<FragmentId>, absl::AnyInvocable<void(absl::Status)>) override { FAIL(); }
  void List(pb::ListFragmentsRequest,
            absl::AnyInvocable<void(absl::StatusOr<pb::ListFragmentsResponse>)>) override {
    FAIL();
  }
  void Status(absl::AnyInvocable<void(absl::StatusOr<pb::DataNodeStatus>)>) override { FAIL(); }

 private:
  std::atomic<int>& gets_;
  std::map<BlobId, std::string> fragments_;
};

// Stripes the file's blobs with `code`, and reads the file by the MiB.
int FragmentReads(World& world, const pb::FileRef& file, const std::string& bytes, pb::Code code) {
  const auto n = static_cast<size_t>(datastore::FindCode(code)->n());
  auto map = std::make_shared<pb::ClusterMap>(Cluster(std::vector(n, pb::NODE_UP))->map());
  map->mutable_placement_groups(0)->set_code(code);
  for (pb::DataNode& node : *map->mutable_data_nodes()) {
    node.set_az(std::to_string(node.node_id() % 3));
    node.set_store_id(std::to_string(node.node_id()));
  }
  std::atomic<int> gets = 0;
  const auto client = datastore::MakeBlobClient(
      [&gets](const pb::DataNode&) { return std::make_shared<CountingDataNode>(&gets); }, {},
      SystemClock::Get());
  client->SetClusterMap(map);
  std::map<uint64_t, BlobId> striped;
  std::string read;
  while (read.size() < bytes.size()) {
    pb::Operation plan;
    plan.mutable_read_plan()->set_offset(read.size());
    plan.mutable_read_plan()->set_count(kMaxIoBytes);
    const pb::OperationResult planned = world.names.Run({nfs::PutFile(file), plan});
    REQUIRE(planned.read_plan().pieces_size() > 0);
    for (const auto& piece : planned.read_plan().pieces()) {
      const uint64_t serial = piece.blob().id().low() & UINT32_MAX;  // without the key version
      if (!striped.contains(serial)) {
        std::promise<BlobId> id;
        client->Write({Buffer::Copy(world.blobs.stored.at(serial))}, {},
                      [&id](auto written) { id.set_value(written.value().id); });
        striped[serial] = id.get_future().get();
      }
      std::promise<BufferList> got;
      client->Read(
          {striped[serial], piece.blob().blob_length(), piece.blob().blob_offset(), piece.length()},
          [&got](auto buffers) { got.set_value(buffers.value()); });
      for (const Buffer& buffer : got.get_future().get()) read.append(buffer.view());
    }
  }
  CHECK((read == bytes));
  return gets;
}

void UseColdCode(World& world, pb::Code code) {
  world.change_map = [code](pb::ClusterMap& map) {
    for (pb::PlacementGroup& group : *map.mutable_placement_groups()) {
      group.set_code(code);
      while (group.node_ids_size() < datastore::FindCode(code)->n()) group.add_node_ids(1);
    }
  };
}

TEST_CASE("wide blobs: a cold MiB is read from one fragment, also after a key rotation") {
  const pb::Code code = GENERATE(pb::RS_3_3, pb::RS_5_4, pb::RS_7_5);
  const int k = datastore::FindCode(code)->k;
  const int mib = 4 * k;  // more than the first list has
  const size_t write_bytes = GENERATE(size_t{kMaxIoBytes}, size_t{700'001});
  CAPTURE(k, write_bytes);
  World world;
  UseColdCode(world, code);
  const std::string period = SeededRandom(1).Bytes(100'003);
  std::string bytes;
  while (bytes.size() < static_cast<size_t>(mib) << 20) bytes += period;
  bytes.resize(static_cast<size_t>(mib) << 20);
  world.Make(bytes.substr(0, static_cast<size_t>(k) << 20));  // takes a part of the first list
  const pb::FileRef file = world.Make("");
  for (size_t at = 0; at < bytes.size(); at += write_bytes)
    world.Write(file, at, bytes.substr(at, write_bytes));
  CHECK(FragmentReads(world, file, bytes, code) >= k * mib);
  world.SetPolicy(1, 0, false);
  world.Pass(26);
  CHECK(FragmentReads(world, file, bytes, code) == mib);

  pb::EfsKeyChange change;
  change.set_data_key(++world.blobs.data_key);
  const auto rotation =
      metadata::RecordChange().Put(efs_keys::KeyChange("fs"), change.SerializeAsString());
  REQUIRE(world.on.records.Change(rotation).ok());
  const auto job = MakeRewriteOldDataJob([](FileSystemId) {
    return metadata::DataHome{std::make_shared<const std::vector<std::string>>(2, "key")};
  });
  const size_t blobs = world.blobs.stored.size();
  JobContext context{world.on.groups, world.blobs,     world.on.connect, world.on.clock,
                     world.on.signal, world.Cluster(), world.on.items};
  while (job->RunRound(context).value() != RoundEnd::kIdle) {
  }
  CHECK(world.blobs.stored.size() == blobs + 1 + 4);
  CHECK(FragmentReads(world, file, bytes, code) == mib);
  world.CheckStore();
}

TEST_CASE("wide blobs: a part must lie in its blob, and needs feature version 29") {
  const auto commit = [](uint32_t rules, uint32_t blob_mib, uint32_t offset_mib, uint32_t mib) {
    pb::Operation operation;
    pb::CommitMerge& request = *operation.mutable_commit_merge();
    request.set_key(metadata::keys::Merge(kFs, 2));
    request.mutable_blob()->set_length(blob_mib << 20);
    request.set_part_offset(offset_mib << 20);
    request.set_part_length(mib << 20);
    return nfs::TestGroup(kFirstNamespaceGroup, rules).Run({operation}).error();
  };
  CHECK(commit(29, 7, 6, 1) == pb::FS_OK);
  CHECK(commit(29, 7, 7, 1) == pb::FS_INVAL);
  CHECK(commit(29, 7, 0, 2) == pb::FS_INVAL);
  CHECK(commit(29, 7, 0, 0) == pb::FS_INVAL);
  CHECK(commit(29, 9, 0, 1) == pb::FS_INVAL);
  CHECK(commit(28, 7, 6, 1) == pb::FS_INVAL);
}

}  // namespace
}  // namespace openefs::control::life_cycle
