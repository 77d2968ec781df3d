// Requests that the leader holds, and job leases that it refuses without the log.
#include <catch2/catch.hpp>
#include <future>
#include <string>
#include <vector>

#include "common/blob_ids.h"
#include "common/limits.h"
#include "metadata/contract/features.h"
#include "tests/metadata/service/step_harness.h"

namespace openefs::metadata::testing {
namespace {

constexpr uint32_t kHoldMs = 500;

pb::SegmentResponse ResponseOf(auto&& pending) {
  Answer answer = pending.get();
  REQUIRE(answer.ok());
  CHECK((*answer)->awaited_recalls().empty());
  return **answer;
}

pb::FsError EndOf(auto&& pending) {
  REQUIRE(IsAnswered(pending));
  return ResponseOf(pending).results().rbegin()->error();
}

pb::SegmentRequest PollOf(const pb::Operation& operation, uint64_t index) {
  pb::SegmentRequest request;
  *request.add_operations() = operation;
  request.set_wait_ms(kHoldMs);
  request.set_poll_index(index);
  return request;
}

pb::Operation OpenForDelegation() {
  pb::Operation open = OpenIt();
  open.mutable_open()->set_delegate_for_ms(60'000);
  open.mutable_open()->set_wants_delegation(true);
  return open;
}

// A file that is delegated, and a client that is about to change it.
struct DelegatedFile : Files {
  pb::Stateid Delegate(const std::string& to) {
    const pb::OpenResult opened = Ok(OnRoot(to, ++sequence, OpenForDelegation())).results(1).open();
    REQUIRE(opened.has_delegation());
    return opened.delegation();
  }
  void GiveBack(const std::string& by, const pb::Stateid& stateid) {
    pb::Operation operation;
    *operation.mutable_deleg_return()->mutable_stateid() = stateid;
    Ok(OnFile(by, ++sequence, file, operation));
  }
  pb::SegmentRequest Change(pb::Operation operation) {
    pb::SegmentRequest request = OnRoot(writer, ++sequence, std::move(operation));
    request.set_wait_ms(kHoldMs);
    if (minor_zero_client == 0) return request;
    request.mutable_slot()->set_checksum(1);
    if (pb::Operation* last = request.mutable_operations(1); last->has_open()) {
      last->mutable_open()->mutable_owner()->set_client_id(minor_zero_client);
      last->mutable_sequence()->set_seqid(1);
    }
    return request;
  }
  void UseMinorZero() {
    writer = std::string(16, 'a');
    pb::Operation operation;
    operation.mutable_set_client_id()->set_owner_id("old");
    operation.mutable_set_client_id()->set_address(writer);
    const pb::ExchangeIdResult made = One(operation).exchange_id();
    minor_zero_client = made.client_id();
    operation.mutable_confirm_client_id()->set_client_id(made.client_id());
    operation.mutable_confirm_client_id()->set_verifier(made.verifier());
    REQUIRE(One(operation).error() == pb::FS_OK);
  }

  uint32_t sequence = 10;
  uint64_t minor_zero_client = 0;
  std::string writer = Connect("writer");
  pb::Stateid delegation = Delegate(session);
};

TEST_CASE("recall waits: a held change and all its copies have one outcome") {
  DelegatedFile h;
  if (GENERATE(false, true)) h.UseMinorZero();
  const bool removes = GENERATE(false, true);
  const pb::SegmentRequest request = h.Change(removes ? Remove("file") : Open("file", 2, "o"));
  auto first = h.Start(request);
  auto copy = h.Start(request);
  REQUIRE_FALSE(IsAnswered(first));
  REQUIRE_FALSE(IsAnswered(copy));
  pb::FsError expected = pb::FS_OK;
  SECTION("a prompt recall") {}
  SECTION("a slow recall") {
    h.clock.AdvanceMs(kHoldMs);
    h.group->Tend();
    expected = pb::FS_DELAY;
  }
  SECTION("an election") {
    h.node.LoseLeadership();
    CHECK(absl::IsUnknown(first.get().status()));
    CHECK(absl::IsUnknown(copy.get().status()));
    h.node.Lead();
    first = h.Start(request);
    copy = h.Start(request);
  }
  h.GiveBack(h.session, h.delegation);
  REQUIRE(IsAnswered(first));
  const pb::OperationResult result = ResponseOf(first).results(1);
  CHECK(result.error() == expected);
  CHECK(ResponseOf(copy).results(1).DebugString() == result.DebugString());
  CHECK(ResponseOf(h.Start(request)).results(1).DebugString() == result.DebugString());
  h.LogAll();
  CHECK(CheckStore(*h.group->Snapshot()).problems == std::vector<std::string>());
}

TEST_CASE("recall waits: a change waits for all other holders, and costs no entries meanwhile") {
  DelegatedFile h;
  const std::string second = h.Connect("second");
  const pb::Stateid of_second = h.Delegate(second);
  h.Delegate(h.writer);
  auto answer = h.Start(h.Change(Open("file", 2, "o")));
  const int before = h.node.proposals;
  h.GiveBack(second, of_second);
  CHECK(h.node.proposals == before + 1);
  CHECK_FALSE(IsAnswered(answer));
  h.GiveBack(h.session, h.delegation);
  CHECK(EndOf(answer) == pb::FS_OK);
}

TEST_CASE("recall waits: an earlier mutation runs once, and the held WRITE keeps its blob") {
  DelegatedFile h;
  pb::SegmentRequest request = h.Change(Open("new", 3, "o", pb::Open::GUARDED));
  *request.add_operations() = PutFile(h.file);
  pb::WriteCommit* write = request.add_operations()->mutable_write_commit();
  write->set_length(kMaxIoBytes);
  write->mutable_blob()->set_length(kMaxIoBytes);
  *write->mutable_blob()->mutable_id() = ToProto(BlobId::Make(1, h.clock.WallMs(), 1));
  auto answer = h.Start(request);
  REQUIRE_FALSE(IsAnswered(answer));
  h.GiveBack(h.session, h.delegation);
  CHECK(EndOf(answer) == pb::FS_OK);
  CHECK(CheckStore(*h.group->Snapshot()).problems == std::vector<std::string>());
}

TEST_CASE("recall waits: nobody waits for an old recall or an expired holder") {
  DelegatedFile h;
  SECTION("an old recall") {
    pb::SegmentRequest of_last_release = h.Change(Remove("file"));
    of_last_release.clear_wait_ms();
    CHECK(EndOf(h.Start(of_last_release)) == pb::FS_DELAY);
    h.clock.AdvanceMs(kHoldMs);
    CHECK(EndOf(h.Start(h.Change(Remove("file")))) == pb::FS_DELAY);
  }
  SECTION("an expired holder") {
    h.clock.AdvanceMs(2'000);
    CHECK(EndOf(h.Start(h.Change(Remove("file")))) == pb::FS_OK);
  }
}

TEST_CASE("recall waits: one client cannot take the room of others") {
  DelegatedFile h;
  const auto open = [&h](uint32_t slot) {
    pb::SegmentRequest request = h.Change(Open("file", 2, "o"));
    request.mutable_slot()->set_slot(slot);
    return h.Start(request);
  };
  std::vector<std::future<Answer>> held;
  while (held.size() < 16) held.push_back(open(held.size()));
  CHECK(EndOf(open(16)) == pb::FS_DELAY);
  h.writer = h.Connect("another writer");
  held.push_back(open(0));
  h.GiveBack(h.session, h.delegation);
  for (auto& answer : held) CHECK(EndOf(answer) == pb::FS_OK);
}

TEST_CASE("recall waits: under older rules the slot keeps DELAY, as on older replicas") {
  TestGroup group(kFirstNamespaceGroup, kRulesAwaitedRecalls - 1);
  TestClient holder(&group, "holder");
  TestClient writer(&group, "writer");
  holder.MustOpen("file", 1);
  pb::Operation give_back;
  *give_back.mutable_deleg_return()->mutable_stateid() =
      holder.Last({OpenForDelegation()}).open().delegation();
  pb::SegmentRequest request = writer.Next({Remove("file")});
  request.set_wait_ms(kHoldMs);
  CHECK(group.Apply(request).awaited_recalls().empty());
  REQUIRE(holder.Last({Lookup("file"), give_back}).error() == pb::FS_OK);
  CHECK(group.Apply(request).results(1).error() == pb::FS_DELAY);
}

TEST_CASE("long polls: a recall, a timeout or an election ends one, and other entries do not") {
  DelegatedFile h;
  h.node.lease = true;  // reads run inside the call
  pb::Operation list;
  list.mutable_list_recalls();
  const uint64_t index = ResponseOf(h.Start(PollOf(list, 0))).poll_index();
  auto poll = h.Start(PollOf(list, index));
  h.Connect("unrelated");
  h.group->Tend();
  REQUIRE_FALSE(IsAnswered(poll));
  SECTION("a recall") {
    h.Start(h.Change(Remove("file")));
    CHECK(ResponseOf(poll).results(0).recalls().recalls_size() == 1);
    CHECK(ResponseOf(h.Start(PollOf(list, index))).poll_index() > index);
  }
  SECTION("a timeout") {
    h.clock.AdvanceMs(kHoldMs);
    h.group->Tend();
    CHECK(ResponseOf(poll).waited_ms() == kHoldMs);
  }
  SECTION("an election") {
    h.node.Follow(2);
    CHECK(poll.get().status() == absl::FailedPreconditionError("2"));
  }
}

TEST_CASE("long polls: a change of the cluster state or of a record ends one") {
  Harness h(kSystemGroup);
  h.node.Lead();
  pb::Operation question;
  pb::Operation change;
  SECTION("cluster state") {
    question.mutable_get_cluster_state();
    pb::ClusterSecrets* secrets = change.mutable_format_cluster()->mutable_secrets();
    change.mutable_format_cluster()->set_cluster_id(std::string(16, 'c'));
    secrets->set_handle_key(std::string(16, 'k'));
    secrets->set_write_verifier(std::string(8, 'v'));
    secrets->set_server_owner("o");
  }
  SECTION("records") {
    question.mutable_list_record_changes();
    change.mutable_change_records()->add_changes()->set_key("key");
  }
  const pb::SegmentResponse before = ResponseOf(h.Start(PollOf(question, 0)));
  auto poll = h.Start(PollOf(question, before.poll_index()));
  h.One(question);  // a poll that was not held is ahead of it at the worker
  REQUIRE_FALSE(IsAnswered(poll));
  REQUIRE(h.One(change).error() == pb::FS_OK);
  CHECK(ResponseOf(poll).results(0).DebugString() != before.results(0).DebugString());
}

TEST_CASE("a job lease is refused without a log entry") {
  Harness h(kSystemGroup);
  h.node.Lead();
  const bool is_partitioned = GENERATE(false, true);
  const auto acquires = [&](const std::string& holder) {
    pb::Operation operation;
    operation.mutable_acquire_job_lease()->set_job("job");
    operation.mutable_acquire_job_lease()->set_holder(holder);
    operation.mutable_acquire_job_lease()->set_lease_ms(1'000);
    operation.mutable_acquire_job_lease()->set_known_rules(kKnownRules);
    pb::SegmentRequest request;
    *request.add_operations() = operation;
    operation.mutable_acquire_job_lease()->set_job("job/0");
    operation.mutable_acquire_job_lease()->set_lease_ms(0);
    if (is_partitioned) *request.add_operations() = operation;
    const Answer answer = h.Run(request);
    REQUIRE(answer.value()->results_size() == request.operations_size());
    return answer.value()->results(0).job_lease().acquired();
  };
  const int before = h.node.proposals;
  CHECK(acquires("a"));
  CHECK_FALSE(acquires("b"));
  h.clock.AdvanceMs(1'000);
  CHECK(acquires("b"));
  CHECK_FALSE(acquires("a"));
  CHECK(h.node.proposals == before + 2);

  // The leader's own pause does not count against the holder.
  h.clock.PauseMs(95'000);
  CHECK_FALSE(acquires("a"));
  h.clock.AdvanceMs(1'000);
  CHECK(acquires("a"));
}

}  // namespace
}  // namespace openefs::metadata::testing
