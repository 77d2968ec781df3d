#include <fstream>
#include <vector>

#include "common/crc32c.h"
#include "control/backup/repository/chunk_marker.h"
#include "control/backup/repository/config.h"
#include "control/backup/repository/encoding.h"
#include "control/backup/repository/recovery_key.h"
#include "tests/control/backup/repository/test_repository.h"

namespace openefs::control::repository_testing {

TEST_CASE_METHOD(TestRepository, "repository: every version of a tree stays readable") {
  constexpr int kKeys = 1'000;
  // Long keys make the tree deep.
  const auto key_of = [](uint64_t number) {
    return ToBigEndian(number % kKeys, 2) + std::string(900, 'k');
  };
  std::vector<DataByKey> versions;
  DataByKey model;
  pb::TreeEntry root;
  uint32_t deepest = 0;
  for (int round = 0; round < 30; ++round) {
    DataByKey changes;
    const uint64_t first = random.Next64(), stride = round % 2 == 0 ? 1 : 37;
    const uint64_t count = round == 20 ? kKeys : random.Next64() % (round % 5 == 1 ? 4 : kKeys);
    for (uint64_t i = 0; i < count; ++i) {
      changes[key_of(first + i * stride)] =
          round % 3 == 2 ? "" : random.Bytes(random.Next64() % 200);
    }
    root = Apply(root, changes);
    for (const auto& [key, data] : changes) model[key] = data;
    std::erase_if(model, [](const auto& row) { return row.second.empty(); });
    CHECK(root.rows() == model.size());
    CHECK(root.has_chunk() == !model.empty());
    PackReader packs(repository, kSourceId);
    deepest = std::max(deepest, Must(ReadRootNode(packs, root)).level());
    pb::TreeEntry rows_only = root;
    rows_only.clear_pack_index();
    ChunkMarker marker(repository, kSourceId);
    Must(marker.MarkTree(rows_only));
    CHECK(root.pack_index().rows() == marker.marks().size());
    TreeReader index(repository, kSourceId, root.pack_index());
    for (const auto& [id, marked] : marker.marks()) {
      const pb::TreeEntry* entry = Must(index.Find(PackIndexKey(PackKind::kData, id)));
      if (entry == nullptr) entry = Must(index.Find(PackIndexKey(PackKind::kNodes, id)));
      CHECK((entry != nullptr && FromBigEndian(entry->value()) == marked.bytes));
    }
    Publish(std::to_string(round), root);
    versions.push_back(model);
  }
  CHECK(deepest >= 2);
  for (size_t i = 0; i < versions.size(); i += 3) DeletePoint(std::to_string(i));
  CHECK(Must(RunPrune()).deleted_packs > 0);
  for (const std::string& id : activity.points)
    CHECK((Must(ReadPoint(id)) == versions[std::stoi(id)]));
}

TEST_CASE_METHOD(TestRepository, "repository: a change costs one path, and a scan few requests") {
  DataByKey rows;
  for (int i = 0; i < 20'000; ++i)
    rows[ToBigEndian(i, 4)] = random.Bytes(200) + std::string(800, 'z');
  const pb::TreeEntry root = Apply({}, rows);
  const uint64_t full_bytes = PackBytes();
  CHECK(full_bytes < root.data_bytes() / 3);
  rows[ToBigEndian(7'777, 4)] = "changed";
  store->calls = 0;
  Publish("second", Apply(root, {{ToBigEndian(7'777, 4), "changed"}}));
  CHECK(store->calls < 10);
  CHECK(PackBytes() - full_bytes < 20'000);
  CHECK((Must(ReadPoint("second")) == rows));
  CHECK(store->calls < 50);
}

TEST_CASE_METHOD(TestRepository, "repository: any flipped bit, truncation or loss is detected") {
  const DataByKey earlier = {{"a", random.Bytes(130)}};
  const pb::TreeEntry base = Publish("earlier", Apply({}, earlier)).root();
  const std::set<std::string> shared = Objects();
  Publish("later", Apply(base, {{"secret name", random.Bytes(130)}}));
  std::set<std::string> own = Objects();
  std::erase_if(own, [&](const std::string& name) { return shared.contains(name); });
  own.insert(*Objects("points/").rbegin());
  REQUIRE(own.size() == 3);
  for (const std::string& name : own) {
    const std::string intact = Must(store->Get(name, 0, kMaxObjectBytes));
    CHECK(intact.find("secret name") == intact.npos);
    for (size_t at = 0; at < intact.size(); ++at) {
      std::string flipped = intact;
      flipped[at] = static_cast<char>(flipped[at] ^ 1 << at % 8);
      for (const std::string& damaged : {flipped, intact.substr(0, at)}) {
        std::filesystem::remove(directory / name);
        std::ofstream(directory / name) << damaged;
        const absl::Status status = ReadPoint("later").status();
        REQUIRE(absl::IsDataLoss(status));
        REQUIRE_THAT(status.ToString(), Catch::Contains(name));
      }
    }
    Must(store->Delete(name));
    CHECK_THAT(ReadPoint("later").status().ToString(), Catch::Contains(name));
    CHECK(Must(ReadPoint("earlier")) == earlier);
    Must(store->Put(name, intact));
  }
}

TEST_CASE_METHOD(TestRepository, "repository: an object is valid under its own name only") {
  Publish("one", Apply({}, {{"key", "one"}}));
  Publish("two", Apply({}, {{"key", "two"}}));
  const std::set<std::string> names = Objects(GENERATE(as<std::string>(), "packs/", "points/"));
  Must(store->Put(*names.begin(), Must(store->Get(*names.rbegin(), 0, kMaxObjectBytes))));
  CHECK(absl::IsDataLoss(ReadPoint("one").status()) != absl::IsDataLoss(ReadPoint("two").status()));
  CHECK(absl::IsInvalidArgument(repository.DeletePoint({"..", "config"})));
}

TEST_CASE_METHOD(TestRepository, "repository: shared damage is reported for every point") {
  const pb::TreeEntry first = Apply({}, {{"a", random.Bytes(500)}});
  const pb::TreeEntry second = Apply(first, {{"b", "small"}});
  TreeReader tree(repository, kSourceId, first);
  Must(store->Delete(Pack(repository, kSourceId, Must(tree.Seek("a"))->chunk().pack()).name()));
  CHECK(Must(FindUnhealthyPacks(repository, kSourceId, first)).data.size() == 1);
  CHECK(Must(FindUnhealthyPacks(repository, kSourceId, second)).data.size() == 1);
  CHECK(Must(FindUnhealthyPacks(repository, kSourceId, Apply(second, {{"a", ""}}))).empty());
}

TEST_CASE_METHOD(TestRepository, "repository: chunks of many generations are read pack by pack") {
  DataByKey rows;
  pb::TreeEntry root;
  for (int generation = 0; generation < 20; ++generation) {
    DataByKey changes;
    for (int i = generation; i < 1'000; i += 20) changes[ToBigEndian(i, 2)] = random.Bytes(2'000);
    root = Apply(root, changes);
    rows.merge(changes);
  }
  Publish("old", root);
  store->calls = 0;
  CHECK((Must(ReadPoint("old")) == rows));
  CHECK(store->calls < 2 * 20 + 10);

  Must(RunPrune());
  store->calls = 0;
  Must(RunPrune());
  CHECK(store->calls < 10);
}

TEST_CASE_METHOD(TestRepository, "repository: loops, bombs and newer formats are refused") {
  const Pack pack(repository, kSourceId, std::string(kPackIdBytes, 'p'));
  pb::TreeNode loop;
  loop.set_level(1);
  loop.add_entries()->mutable_chunk()->set_pack(pack.id());
  Must(store->Put(PackName(kSourceId, std::string(kPackIdBytes, 'q')), EncodePack({"hidden"})));
  Must(store->Put(pack.name(), EncodePack({pack.SealChunk(0, loop.SerializeAsString())})));
  Publish("loop", loop.entries(0));
  CHECK(absl::IsDataLoss(ReadPoint("loop").status()));
  CHECK(RunPrune().value().deleted_packs == 0);

  CHECK(absl::IsDataLoss(
      pack.OpenChunk(0, pack.SealChunk(0, std::string(kMaxChunkBytes + 1, 'z'))).status()));

  const std::string newer = "OEFSBKUP" + ToBigEndian(kRepositoryFormat + 1, 4) + ToBigEndian(0, 4);
  CHECK(absl::IsUnimplemented(DecodeObjectFrame(newer + ToBigEndian(Crc32c(newer), 4)).status()));
}

TEST_CASE_METHOD(TestRepository, "repository: the recovery key and one config unlock it") {
  std::ofstream(directory / "key") << "\xEF\xBB\xBF# typed from paper\r\n"
                                   << std::string(32, 'A') << " " << std::string(32, 'a') << "\r\n";
  const SealingKey key = Must(ReadRecoveryKey(directory / "key"));
  Must(WriteRepositoryConfig(*store,
                             NewRepositoryConfig("cluster", SealingKey(std::string(32, '\xAA')))));
  Must(store->Put("config", "damaged"));
  pb::RepositoryConfig config = Must(ReadRepositoryConfig(*store));
  CHECK(UnlockRepository(config, key).ok());
  CHECK(absl::IsPermissionDenied(UnlockRepository(config, repository.key()).status()));
  config.set_cluster_id("another");
  CHECK_FALSE(UnlockRepository(config, key).ok());
  // NOT_FOUND would invite a new key for the existing objects.
  Must(store->Delete("config-copy"));
  CHECK(absl::IsDataLoss(ReadRepositoryConfig(*store).status()));
  CHECK(absl::IsAlreadyExists(CreateRecoveryKey(directory / "key")));
  CHECK(absl::IsInvalidArgument(ReadRecoveryKey(directory / "config").status()));
}

}  // namespace openefs::control::repository_testing
