// Metadata nodes whose disks have less than their reserve: nothing is added, everything that
// removes goes on, and nobody hears two things of one request.
#include <catch2/catch.hpp>
#include <chrono>
#include <thread>

#include "metadata/service/growth.h"
#include "tests/common/wait.h"
#include "tests/metadata/service/test_cluster.h"
#include "tests/metadata/state/minor_two_operations.h"
#include "tests/metadata/state/test_group.h"

namespace openefs::metadata::testing {
namespace {

constexpr uint64_t kLittle = uint64_t{1} << 20;
constexpr uint64_t kMuch = uint64_t{1} << 40;

pb::Operation WriteInline(const pb::Stateid& stateid, const std::string& bytes) {
  pb::Operation operation;
  pb::WriteCommit* write = operation.mutable_write_commit();
  *write->mutable_stateid() = stateid;
  write->set_length(static_cast<uint32_t>(bytes.size()));
  write->set_inline_data(bytes);
  return operation;
}

pb::Operation Link(const std::string& name) {
  pb::Operation operation;
  operation.mutable_link()->set_new_name(name);
  return operation;
}

pb::Operation SaveFile() {
  pb::Operation operation;
  operation.mutable_save_file();
  return operation;
}

pb::Operation MakeDirectory(const std::string& name) {
  pb::Operation operation;
  operation.mutable_create()->set_type(pb::DIRECTORY);
  operation.mutable_create()->set_name(name);
  return operation;
}

// One slot of one session of a client of the whole cluster.
class Client {
 public:
  explicit Client(TestCluster* cluster) : client_(cluster->MakeClient()) {
    pb::Operation format;
    format.mutable_format_file_system()->set_fs_id(kFs);
    REQUIRE(Send({format}).error() == pb::FS_OK);
    const pb::OperationResult made = Send({ExchangeId("c", 1)});
    session_ =
        Send({CreateSession(made.exchange_id().client_id(), 1)}).create_session().session_id();
  }

  // After PUTROOT, in the slot; the last result.
  pb::OperationResult Run(std::vector<pb::Operation> operations) {
    ++sequence_;
    operations.insert(operations.begin(), PutRoot());
    return Send(std::move(operations));
  }
  pb::OperationResult Repeat() { return Last(Run(*client_, last_)); }
  // From now on it asks for its changes to be audited.
  void Audit() { audited_ = true; }

 private:
  static pb::OperationResult Last(const Answer& answer) {
    INFO(answer.status().ToString());
    REQUIRE(answer.ok());
    return (*answer)->results((*answer)->results_size() - 1);
  }
  static Answer Run(MetadataClient& client, pb::SegmentRequest request) {
    return testing::Run(client, std::move(request));
  }
  pb::OperationResult Send(std::vector<pb::Operation> operations) {
    last_.Clear();
    last_.set_group(kFirstNamespaceGroup);
    if (audited_) {
      last_.set_fs_id(kFs);
      last_.mutable_audit()->set_log_bytes(kLittle);
    }
    if (sequence_ > 0) {
      last_.mutable_slot()->set_session_id(session_);
      last_.mutable_slot()->set_sequence_id(sequence_);
      last_.set_first_operation_index(1);
    }
    for (pb::Operation& operation : operations) *last_.add_operations() = std::move(operation);
    return Last(Run(*client_, last_));
  }

  const std::unique_ptr<MetadataClient> client_;
  std::string session_;
  uint32_t sequence_ = 0;
  bool audited_ = false;
  pb::SegmentRequest last_;
};

// Creates directories and removes them again until that ends as `wanted`: nodes look at their disks
// several times a second.
void AwaitCreate(Client& client, pb::FsError wanted) {
  Await([&] {
    const pb::FsError error = client.Run({MakeDirectory("probe")}).error();
    (void)client.Run({Remove("probe")});
    return error == wanted;
  });
}

}  // namespace

TEST_CASE("with too little free on a majority nothing is added, and everything else goes on") {
  TestCluster cluster;
  Client client(&cluster);
  const pb::Stateid stateid =
      client.Run({Open("file", 3, "o", pb::Open::UNCHECKED)}).open().stateid();
  REQUIRE(client.Run({Lookup("file"), WriteInline(stateid, "bytes")}).error() == pb::FS_OK);
  REQUIRE(client.Run({MakeDirectory("done")}).error() == pb::FS_OK);

  cluster.free_bytes[1] = kLittle;  // one of three is no reason
  Await([&] { return cluster.StatusOf(1).full; });
  CHECK(client.Run({MakeDirectory("one")}).error() == pb::FS_OK);
  cluster.free_bytes[2] = kLittle;
  AwaitCreate(client, pb::FS_NOSPC);

  CHECK(client.Run({MakeDirectory("two")}).error() == pb::FS_NOSPC);
  CHECK(client.Run({Open("new", 3, "o", pb::Open::UNCHECKED)}).error() == pb::FS_NOSPC);
  CHECK(client.Run({Lookup("file"), SaveFile(), PutRoot(), Link("more")}).error() == pb::FS_NOSPC);
  CHECK(client.Run({Lookup("file"), WriteInline(stateid, "other")}).error() == pb::FS_NOSPC);
  for (const pb::Operation& adds : {minor_two::SetXattr("a", "1"), minor_two::Allocate(0, 9),
                                    minor_two::Copy(), minor_two::Clone(0, 4096)}) {
    CHECK(client.Run({Lookup("file"), SaveFile(), adds}).error() == pb::FS_NOSPC);
  }
  CHECK(client.Run({Lookup("file"), minor_two::Deallocate(0, 5)}).error() == pb::FS_OK);

  // `> file` is how people make room.
  pb::Operation truncate = Open("file", 3, "o", pb::Open::UNCHECKED);
  truncate.mutable_open()->mutable_attributes()->set_size(0);
  CHECK(client.Run({truncate}).error() == pb::FS_OK);
  CHECK(client.Run({Lookup("file"), Close(client.Run({truncate}).open().stateid())}).error() ==
        pb::FS_OK);
  CHECK(client.Run({Remove("file")}).error() == pb::FS_OK);
  CHECK(client.Run({Remove("one")}).error() == pb::FS_OK);

  cluster.free_bytes[2] = kMuch;
  AwaitCreate(client, pb::FS_OK);
}

TEST_CASE("jobs stop adding rows before clients have to") {
  TestCluster cluster;
  Client client(&cluster);
  const auto leave_free = [&](uint64_t bytes, bool is_low) {
    for (auto& free_bytes : cluster.free_bytes) free_bytes = bytes;
    for (NodeId node = 1; node <= TestCluster::kNodes; ++node)
      Await([&] { return cluster.StatusOf(node).low_space == is_low; });
  };
  pb::Operation of_restore = MakeDirectory("restored");
  of_restore.mutable_create()->set_allow_regular(true);
  leave_free(MetadataServiceOptions().reserve_bytes + kLittle, true);
  CHECK(client.Run({of_restore}).error() == pb::FS_NOSPC);
  CHECK(client.Run({MakeDirectory("of a client")}).error() == pb::FS_OK);
  pb::Operation transition;
  transition.mutable_apply_lifecycle()->set_fs_id(kFs);
  CHECK(client.Run({transition}).error() == pb::FS_NOSPC);
  transition.mutable_apply_lifecycle()->set_early(true);
  CHECK(client.Run({transition}).error() == pb::FS_OK);
  leave_free(UINT64_MAX, false);
  CHECK(client.Run({of_restore}).error() == pb::FS_OK);
}

TEST_CASE("while space is low, front-ends hear of it for heavily written files") {
  TestCluster cluster;
  Client client(&cluster);
  const pb::Stateid stateid =
      client.Run({Open("file", 3, "o", pb::Open::UNCHECKED)}).open().stateid();
  const pb::Operation write = WriteInline(stateid, std::string(16 << 10, 'x'));
  const auto reports_in = [&](int writes) {
    int reports = 0;
    while (writes-- > 0) reports += client.Run({Lookup("file"), write}).write().low_space();
    return reports;
  };
  const auto leave_free = [&](uint64_t bytes, bool is_low) {
    for (auto& free_bytes : cluster.free_bytes) free_bytes = bytes;
    for (NodeId node = 1; node <= TestCluster::kNodes; ++node)
      Await([&] { return cluster.StatusOf(node).low_space == is_low; });
  };
  leave_free(MetadataServiceOptions().reserve_bytes + kLittle, true);
  CHECK(reports_in(48) == 0);  // under a MiB
  CHECK(reports_in(16) == 1);
  leave_free(UINT64_MAX, false);
  CHECK(reports_in(16) == 0);
}

TEST_CASE("file events are dropped and counted while space is low, and clients go on") {
  TestCluster cluster;
  Client client(&cluster);
  pb::SegmentRequest format;  // segments for a file system are routed by the cluster's state
  pb::FormatCluster& empty = *format.add_operations()->mutable_format_cluster();
  empty.set_cluster_id(std::string(16, 'c'));
  empty.mutable_secrets()->set_handle_key(std::string(16, 'k'));
  empty.mutable_secrets()->set_write_verifier(std::string(8, 'v'));
  empty.mutable_secrets()->set_server_owner("o");
  REQUIRE(Run(*cluster.MakeClient(), format).ok());
  client.Audit();
  const auto leave_free = [&](uint64_t bytes, bool is_low) {
    for (auto& free_bytes : cluster.free_bytes) free_bytes = bytes;
    for (NodeId node = 1; node <= TestCluster::kNodes; ++node)
      Await([&] { return cluster.StatusOf(node).low_space == is_low; });
  };
  leave_free(MetadataServiceOptions().reserve_bytes + kLittle, true);
  CHECK(client.Run({MakeDirectory("dropped")}).error() == pb::FS_OK);
  CHECK(client.Run({Remove("dropped")}).error() == pb::FS_OK);
  CHECK(client.Repeat().error() == pb::FS_OK);
  leave_free(UINT64_MAX, false);
  CHECK(client.Run({MakeDirectory("kept")}).error() == pb::FS_OK);
  pb::Operation read;
  read.mutable_read_file_audit()->set_newest_ns(UINT64_MAX);
  read.mutable_read_file_audit()->set_limit(10);
  const pb::FileAuditResult log = client.Run({read}).file_audit();
  CHECK(log.head().dropped() == 2);
  REQUIRE(log.events_size() == 1);
  CHECK(log.events(0).path().names() == "/kept");
}

TEST_CASE("what was refused for want of room stays refused, what was done stays done") {
  TestCluster cluster;
  Client client(&cluster);
  REQUIRE(client.Run({MakeDirectory("before")}).error() == pb::FS_OK);
  for (NodeId node = 1; node <= TestCluster::kNodes; ++node) cluster.free_bytes[node] = kLittle;
  for (NodeId node = 1; node <= TestCluster::kNodes; ++node) {
    Await([&] { return cluster.StatusOf(node).full; });
  }
  CHECK(client.Repeat().error() == pb::FS_OK);  // its answer was lost
  AwaitCreate(client, pb::FS_NOSPC);
  REQUIRE(client.Run({MakeDirectory("refused")}).error() == pb::FS_NOSPC);
  for (auto& free_bytes : cluster.free_bytes) free_bytes = kMuch;
  for (NodeId node = 1; node <= TestCluster::kNodes; ++node) {
    Await([&] { return !cluster.StatusOf(node).full; });
  }
  // A copy of it comes late: its client was told that it failed.
  CHECK(client.Repeat().error() != pb::FS_OK);
  CHECK(client.Run({Lookup("refused")}).error() == pb::FS_NOENT);
}

}  // namespace openefs::metadata::testing
