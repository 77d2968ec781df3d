// Programs of different ages apply the same entries: metadata/rules.h.
#include "metadata/rules.h"

#include <catch2/catch.hpp>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "google/protobuf/descriptor.h"
#include "metadata/contract/mutations.h"
#include "metadata/machine/proposal.h"
#include "metadata/machine/state_machine.h"
#include "metadata/ops/operation.h"
#include "tests/metadata/engines.h"

namespace openefs::metadata {
namespace {

constexpr uint64_t kFs = 7;

// One replica; entries come from the test, each with one segment.
class Replica {
 public:
  Replica(std::unique_ptr<KvEngine> engine, uint32_t newest_rules)
      : machine(kFirstNamespaceGroup, std::move(engine), {}) {
    machine.KnowRulesUpTo(newest_rules);
  }

  absl::Status Apply(const pb::SegmentRequest& request, pb::SegmentResponse* response) {
    pb::MetadataEntry entry;
    entry.set_wall_time_ns(1'700'000'000'000'000'000);
    *entry.add_segments() = request;
    entry.mutable_segments(0)->set_group(kFirstNamespaceGroup);
    const std::string data = entry.SerializeAsString();
    auto proposal = std::make_shared<SegmentProposal>(
        [response](const absl::Status&, std::vector<pb::SegmentResponse> responses) {
          *response = std::move(responses.at(0));
        });
    const replication::CommittedEntry committed{machine.AppliedIndex() + 1, 1, data, proposal};
    const absl::Status status = machine.Apply({&committed, 1});
    if (status.ok()) proposal->OnApplied();
    return status;
  }

  std::vector<std::pair<std::string, std::string>> Rows() {
    std::vector<std::pair<std::string, std::string>> rows;
    const auto snapshot = machine.Snapshot();
    for (auto it = snapshot->Scan("", std::string(9, '\xff')); it->Valid(); it->Next()) {
      rows.emplace_back(std::string(it->Key()), std::string(it->Value()));
    }
    return rows;
  }

  MetadataStateMachine machine;
};

pb::Operation PutRoot() {
  pb::Operation operation;
  operation.mutable_put_root()->set_fs_id(kFs);
  return operation;
}

pb::Operation Mkdir(const std::string& name) {
  pb::Operation operation;
  operation.mutable_create()->set_type(pb::DIRECTORY);
  operation.mutable_create()->set_name(name);
  return operation;
}

pb::SegmentRequest RaiseTo(uint32_t version) {
  pb::SegmentRequest request;
  request.add_operations()->mutable_raise_rules()->set_version(version);
  return request;
}

// Moves the directory `name` of the root to where `deep` points.
pb::SegmentRequest MoveBelow(const pb::Registers& deep, const std::string& name) {
  pb::SegmentRequest request;
  *request.add_operations() = PutRoot();
  request.add_operations()->mutable_save_file();
  *request.add_operations()->mutable_put_file()->mutable_file() = deep.current();
  request.add_operations()->mutable_rename()->set_old_name(name);
  request.mutable_operations(3)->mutable_rename()->set_new_name(name);
  return request;
}

// Both apply it, and say the same.
pb::SegmentResponse OnBoth(Replica& one, Replica& other, const pb::SegmentRequest& request) {
  pb::SegmentResponse response, same;
  REQUIRE(one.Apply(request, &response).ok());
  REQUIRE(other.Apply(request, &same).ok());
  REQUIRE(response.SerializeAsString() == same.SerializeAsString());
  return response;
}

pb::FsError LastError(const pb::SegmentResponse& response) {
  return response.results(response.results_size() - 1).error();
}

// A file system with the directories "a" and "b" and others, each below the one before; where the
// last of these is.
pb::Registers MakeDeepTree(Replica& one, Replica& other, int levels) {
  pb::SegmentRequest request;
  request.add_operations()->mutable_format_file_system()->set_fs_id(kFs);
  for (const char* name : {"a", "b"}) {
    *request.add_operations() = PutRoot();
    *request.add_operations() = Mkdir(name);
  }
  *request.add_operations() = PutRoot();
  pb::Registers at = OnBoth(one, other, request).registers();
  for (int made = 0; made < levels;) {
    request.Clear();
    *request.mutable_registers() = at;
    for (int i = 0; i < 50; ++i, ++made) *request.add_operations() = Mkdir("deeper");
    const pb::SegmentResponse response = OnBoth(one, other, request);
    REQUIRE(LastError(response) == pb::FS_OK);
    at = response.registers();
  }
  return at;
}

TEST_CASE("replicas of different builds stay equal until the rules are raised") {
  Replica older(MakeMemoryKv(), kRulesFirst);
  Replica newer(MakeMemoryKv(), kNewestRules);
  const pb::Registers deep = MakeDeepTree(older, newer, 1'050);
  // What newer rules refuse is done by both.
  REQUIRE(LastError(OnBoth(older, newer, MoveBelow(deep, "a"))) == pb::FS_OK);
  CHECK(newer.Rows() == older.Rows());
  CHECK(newer.machine.rules() == kRulesFirst);

  pb::SegmentResponse response;
  REQUIRE(newer.Apply(RaiseTo(kNewestRules), &response).ok());
  CHECK(newer.machine.rules() == kNewestRules);
  REQUIRE(newer.Apply(MoveBelow(deep, "b"), &response).ok());
  CHECK(LastError(response) == pb::FS_NAMETOOLONG);

  // The older one stops before that entry, and goes no further.
  const uint64_t applied = older.machine.AppliedIndex();
  const absl::Status refused = older.Apply(RaiseTo(kNewestRules), &response);
  CHECK(refused.code() == absl::StatusCode::kFailedPrecondition);
  CHECK(refused.message().find("install the openefs") != std::string::npos);
  CHECK(older.Apply(MoveBelow(deep, "b"), &response) == refused);
  CHECK(older.machine.AppliedIndex() == applied);
}

TEST_CASE("rules are raised from the next entry on, and never lowered") {
  Replica replica(MakeMemoryKv(), 9);
  pb::SegmentRequest both = RaiseTo(9);
  both.add_operations()->mutable_raise_rules()->set_version(2);
  pb::SegmentResponse response;
  REQUIRE(replica.Apply(both, &response).ok());
  CHECK(LastError(response) == pb::FS_OK);
  CHECK(replica.machine.rules() == 9);
  REQUIRE(replica.Apply(RaiseTo(3), &response).ok());
  CHECK(replica.machine.rules() == 9);
}

TEMPLATE_LIST_TEST_CASE("a replica has its group's rules from its store or a snapshot", "",
                        AllEngines) {
  TestType engine, other_engine;
  TempDir directory;
  pb::SegmentResponse response;
  {
    Replica replica(engine.Open(), kNewestRules);
    REQUIRE(replica.Apply(RaiseTo(kNewestRules), &response).ok());
    REQUIRE(replica.machine.Checkpoint(directory / "checkpoint").ok());
  }
  if (TestType::kOnDisk) {
    CHECK(Replica(engine.Open(), kNewestRules).machine.CheckRules().ok());
    Replica older(engine.Open(), kRulesFirst);  // somebody went back to the build before
    CHECK(older.machine.rules() == kNewestRules);
    CHECK(!older.machine.CheckRules().ok());
    CHECK(!older.Apply(RaiseTo(1), &response).ok());
  }
  Replica installed(other_engine.Open(), kNewestRules);
  REQUIRE(installed.machine.Install(directory / "checkpoint").ok());
  CHECK(installed.machine.rules() == kNewestRules);
  REQUIRE(installed.machine.Clear().ok());
  CHECK(installed.machine.rules() == kRulesFirst);
}

TEST_CASE("an operation that came after release 0.3.0 says with which rules") {
  constexpr int kMutationsOfThatRelease = 99;
  int mutations_without_rules = 0;
  const auto* kinds = pb::Operation::descriptor()->FindOneofByName("kind");
  for (int i = 0; i < kinds->field_count(); ++i) {
    pb::Operation operation;
    operation.GetReflection()->MutableMessage(&operation, kinds->field(i));
    INFO(kinds->field(i)->name());
    mutations_without_rules += IsMutating(operation) && SinceRules(operation) == 0 ? 1 : 0;
    CHECK(SinceRules(operation) <= kNewestRules);
  }
  CHECK(mutations_without_rules == kMutationsOfThatRelease);
}

}  // namespace
}  // namespace openefs::metadata
