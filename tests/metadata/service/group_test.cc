#include "metadata/service/group.h"

#include <catch2/catch.hpp>
#include <future>

#include "common/metrics/metrics.h"
#include "common/turn.h"
#include "metadata/contract/client_id.h"
#include "tests/metadata/service/group_harness.h"
#include "tests/metadata/state/test_group.h"

namespace openefs::metadata::testing {
namespace {

pb::Operation ReclaimComplete() {
  pb::Operation operation;
  operation.mutable_reclaim_complete();
  return operation;
}

pb::Operation Renew(uint64_t client) {
  pb::Operation operation;
  operation.mutable_renew_leases()->add_client_ids(client);
  return operation;
}

TEST_CASE("who does not lead says who does") {
  Harness h;
  pb::SegmentRequest request;
  *request.add_operations() = GetSession("");
  Answer answer = h.Run(request);
  CHECK(answer.status() == absl::FailedPreconditionError(""));
  h.node.leader = 3;
  CHECK(h.Run(request).status() == absl::FailedPreconditionError("3"));
  h.node.Lead();
  CHECK(h.Run(request).ok());
  h.node.Follow(2);
  CHECK(h.Run(request).status() == absl::FailedPreconditionError("2"));
}

TEST_CASE("a deposed leader whose state machine hangs takes no lease renewals") {
  Harness h;
  h.node.Lead();
  pb::SegmentRequest request;
  *request.add_operations() = Renew(1);
  CHECK(h.Run(request).ok());
  h.node.leader = 2;  // the state machine is not told
  CHECK(h.Run(request).status() == absl::FailedPreconditionError("2"));
}

TEST_CASE("reads that meet no quorum are not answered from what may be old") {
  Harness h;
  h.node.Lead();
  h.node.barrier = absl::UnavailableError("no quorum");
  pb::SegmentRequest request;
  *request.add_operations() = GetSession("");
  CHECK(absl::IsUnavailable(h.Run(request).status()));
  h.node.leader = 2;  // it knows by now that it was deposed
  CHECK(h.Run(request).status() == absl::FailedPreconditionError("2"));
}

TEST_CASE("two copies of a request in flight are one execution") {
  Harness h;
  h.node.Lead();
  const std::string session = h.Connect("c");
  h.node.commit_at_once = false;
  const int before = h.node.proposals;
  auto first = h.Start(WithSlot(session, 1, ReclaimComplete()));
  auto second = h.Start(WithSlot(session, 1, ReclaimComplete()));
  // Not a copy: another operation under the same name gets its own, refused, run.
  auto third = h.Start(WithSlot(session, 1, DestroySession(session)));
  CHECK(h.node.proposals == before + 1);
  h.node.Commit();
  CHECK(h.node.proposals == before + 2);
  h.node.Commit();
  CHECK((*first.get())->results(0).error() == pb::FS_OK);
  CHECK((*second.get())->results(0).error() == pb::FS_OK);
  CHECK((*third.get())->results(0).error() == pb::FS_SEQ_FALSE_RETRY);
  h.node.commit_at_once = true;
  // Later ones find the stored result.
  CHECK((*h.Run(WithSlot(session, 1, ReclaimComplete())))->results(0).error() == pb::FS_OK);
  CHECK((*h.Run(WithSlot(session, 2, ReclaimComplete())))->results(0).error() ==
        pb::FS_COMPLETE_ALREADY);
}

TEST_CASE(
    "what asks for something else, or brings another blob, does not join a request in flight") {
  Harness h;
  h.node.Lead();
  const std::string session = h.Connect("c");
  h.node.commit_at_once = false;
  pb::Operation first, second;
  SECTION("another name") {
    first.mutable_remove()->set_name("a");
    second.mutable_remove()->set_name("b");
  }
  SECTION("the state machine has to see every blob that was stored") {
    for (pb::Operation* write : {&first, &second}) {
      write->mutable_write_commit()->mutable_blob()->mutable_id()->set_low(write == &first ? 1 : 2);
    }
  }
  auto one = h.Start(WithSlot(session, 1, first));
  auto other = h.Start(WithSlot(session, 1, second));
  h.node.Commit();
  h.node.Commit();
  CHECK((*one.get())->results(0).error() == pb::FS_NO_CURRENT_FILE);
  CHECK((*other.get())->results(0).error() ==
        (first.has_remove() ? pb::FS_SEQ_FALSE_RETRY : pb::FS_NO_CURRENT_FILE));
  h.node.commit_at_once = true;
  if (first.has_remove()) return;
  pb::Operation check;
  for (const pb::Operation* write : {&first, &second}) {
    *check.mutable_check_blobs()->add_blobs() = write->write_commit().blob().id();
  }
  const pb::CheckBlobsResult known = h.One(check).check_blobs();
  CHECK(known.known(0));
  CHECK(known.known(1));
}

TEST_CASE("a lost entry is reported to every copy, and a retry settles it") {
  Harness h;
  h.node.Lead();
  const std::string session = h.Connect("c");
  h.node.commit_at_once = false;
  auto first = h.Start(WithSlot(session, 1, ReclaimComplete()));
  auto second = h.Start(WithSlot(session, 1, ReclaimComplete()));
  h.node.Drop(absl::UnknownError("leadership went"));
  CHECK(absl::IsUnknown(first.get().status()));
  CHECK(absl::IsUnknown(second.get().status()));
  h.node.commit_at_once = true;
  CHECK((*h.Run(WithSlot(session, 1, ReclaimComplete())))->results(0).error() == pb::FS_OK);
}

// The leader dies between append and answer. Its entry stands in the log of the next, uncommitted,
// when the client's retry comes there.
TEST_CASE("a retry behind its own first try, committed later, finds the result") {
  Harness h;
  h.node.Lead();
  const std::string session = h.Connect("c");
  h.node.commit_at_once = false;
  auto first = h.Start(WithSlot(session, 1, ReclaimComplete()));
  h.node.LoseLeadership();
  CHECK(absl::IsUnknown(first.get().status()));
  h.node.Lead();
  const int before = h.node.proposals;
  auto retry = h.Start(WithSlot(session, 1, ReclaimComplete()));
  CHECK(h.node.proposals == before + 1);  // nothing here knows of the first
  h.node.Commit();
  // Run twice, it would be FS_COMPLETE_ALREADY.
  CHECK((*retry.get())->results(0).error() == pb::FS_OK);
  auto again = h.Start(WithSlot(session, 2, ReclaimComplete()));
  h.node.Commit();
  CHECK((*again.get())->results(0).error() == pb::FS_COMPLETE_ALREADY);
}

TEST_CASE("a retry after the first try was committed without an answer finds the result") {
  Harness h;
  h.node.Lead();
  const std::string session = h.Connect("c");
  h.node.commit_at_once = false;
  auto first = h.Start(WithSlot(session, 1, ReclaimComplete()));
  h.node.LoseLeadership();
  CHECK(absl::IsUnknown(first.get().status()));
  h.node.Commit();  // by the next leader
  h.node.Lead();
  h.node.commit_at_once = true;
  CHECK((*h.Run(WithSlot(session, 1, ReclaimComplete())))->results(0).error() == pb::FS_OK);
  // Another request under its name is told from it.
  CHECK((*h.Run(WithSlot(session, 1, DestroySession(session))))->results(0).error() ==
        pb::FS_SEQ_FALSE_RETRY);
}

TEST_CASE("a retry of a client that was expired runs nothing") {
  Harness h;
  h.node.Lead();
  const std::string session = h.Connect("c");
  const pb::SegmentRequest request = WithSlot(session, 1, ReclaimComplete());
  CHECK((*h.Run(request))->results(0).error() == pb::FS_OK);
  pb::Operation expire;
  expire.mutable_expire_client()->set_client_id(ClientOfSession(session));
  CHECK(h.One(expire).error() == pb::FS_OK);
  CHECK((*h.Run(request))->results(0).error() == pb::FS_BADSESSION);
  CHECK((*h.Run(WithSlot(session, 2, ReclaimComplete())))->results(0).error() == pb::FS_BADSESSION);
}

TEST_CASE("reads beyond the limit are pushed back, and have room again when some are answered") {
  Harness h;
  h.node.Lead();
  h.node.hold_barriers = true;
  h.node.barrier = absl::UnavailableError("no quorum");
  pb::SegmentRequest request;
  *request.add_operations() = GetSession("");
  std::vector<std::future<Answer>> reads;
  for (size_t i = 0; i < kMaxReadsInFlight; ++i) reads.push_back(h.Start(request));
  const uint64_t refused =
      metrics::GetCounter("openefs_metadata_refused_total", "", {{"limit", "reads"}}).Value();
  CHECK(absl::IsUnavailable(h.Run(request).status()));
  CHECK(metrics::GetCounter("openefs_metadata_refused_total", "", {{"limit", "reads"}}).Value() ==
        refused + 1);
  h.node.ReleaseBarriers();
  for (auto& read : reads) CHECK(absl::IsUnavailable(read.get().status()));
  h.node.hold_barriers = false;
  h.node.barrier = absl::OkStatus();
  CHECK(h.Run(request).ok());
}

TEST_CASE("a read at once renews its client's lease as any does") {
  Harness h;
  h.node.Lead();
  h.node.lease = true;
  const std::string session = h.Connect("c");
  h.clock.AdvanceMs(1400);
  pb::SegmentRequest request = WithSlot(session, 1, GetSession(session));
  REQUIRE(IsAnswered(h.Start(request)));
  h.clock.AdvanceMs(1400);
  h.group->Tend();
  CHECK(metrics::GetGauge("openefs_metadata_lapsed_clients", "",
                          {{"node", "1"}, {"group", std::to_string(kFirstNamespaceGroup)}})
            .Value() == 0);
}

TEST_CASE("reads that pass their barrier in one turn are answered at its end, however many") {
  Harness h;
  h.node.Lead();
  const std::string session = h.Connect("c");
  h.node.hold_barriers = true;
  const size_t count = GENERATE(size_t{1}, kReadsAtOnce, 3 * kReadsAtOnce + 1);
  std::vector<std::future<Answer>> answers;
  for (size_t i = 0; i < count; ++i) {
    pb::SegmentRequest request;
    *request.add_operations() = GetSession(session);
    answers.push_back(h.Start(std::move(request)));
  }
  {
    const Turn turn;
    h.node.ReleaseBarriers();
    for (auto& answer : answers) {
      CHECK(answer.wait_for(std::chrono::seconds(0)) == std::future_status::timeout);
    }
  }
  for (auto& answer : answers) {
    const Answer got = answer.get();
    REQUIRE(got.ok());
    CHECK((*got)->results(0).has_session());
  }
}

TEST_CASE("leases run out by the leader's clock, and a lapsed client yields") {
  Harness h;
  h.node.Lead();
  pb::Operation format;
  format.mutable_format_file_system()->set_fs_id(kFs);
  REQUIRE(h.One(format).error() == pb::FS_OK);
  const std::string silent = h.Connect("silent");
  const std::string live = h.Connect("live");
  auto open = [&](const std::string& session, uint32_t sequence) {
    pb::SegmentRequest request = WithSlot(session, sequence, PutRoot());
    *request.add_operations() = Open("f", 3, "o", pb::Open::UNCHECKED, 3);
    Answer answer = h.Run(std::move(request));
    REQUIRE(answer.ok());
    return (*answer)->results((*answer)->results_size() - 1).error();
  };
  CHECK(open(silent, 1) == pb::FS_OK);
  h.clock.AdvanceMs(1400);  // the lease and most of the half that is added to it
  CHECK(open(live, 1) == pb::FS_SHARE_DENIED);
  (void)h.One(Renew(ClientOfSession(silent)));
  h.clock.AdvanceMs(1400);
  CHECK(open(live, 2) == pb::FS_SHARE_DENIED);
  h.clock.AdvanceMs(101);
  CHECK(open(live, 3) == pb::FS_OK);
  CHECK(open(silent, 2) == pb::FS_BADSESSION);
}

TEST_CASE("a pause of the leader does not count against a client's lease") {
  Harness h;
  h.node.Lead();
  pb::Operation format;
  format.mutable_format_file_system()->set_fs_id(kFs);
  REQUIRE(h.One(format).error() == pb::FS_OK);
  const auto open_as = [&h](const std::string& client) {
    pb::SegmentRequest request = WithSlot(h.Connect(client), 1, PutRoot());
    *request.add_operations() = Open("f", 3, "o", pb::Open::UNCHECKED, 3);
    return h.Run(std::move(request)).value()->results(1).error();
  };
  REQUIRE(open_as("holder") == pb::FS_OK);
  h.clock.PauseMs(95'000);
  CHECK(open_as("early") == pb::FS_SHARE_DENIED);
  h.clock.AdvanceMs(1'500);
  CHECK(open_as("late") == pb::FS_OK);
}

TEST_CASE("a lapsed client's share reservation does not stop writes without an open") {
  Harness h;
  h.node.Lead();
  pb::Operation format;
  format.mutable_format_file_system()->set_fs_id(kFs);
  REQUIRE(h.One(format).error() == pb::FS_OK);
  const std::string silent = h.Connect("silent");
  pb::SegmentRequest open = WithSlot(silent, 1, PutRoot());
  *open.add_operations() = Open("f", 3, "o", pb::Open::UNCHECKED, 3);
  REQUIRE(h.Run(open).ok());
  const auto last = [&h](pb::Operation operation) {
    pb::SegmentRequest request;
    *request.add_operations() = PutRoot();
    *request.add_operations() = Lookup("f");
    *request.add_operations() = std::move(operation);
    const Answer answer = h.Run(std::move(request));
    REQUIRE(answer.ok());
    return (*answer)->results((*answer)->results_size() - 1).error();
  };
  pb::Operation write, read, truncate;
  write.mutable_write_commit()->set_inline_data("x");
  write.mutable_write_commit()->set_length(1);
  read.mutable_read_plan()->set_count(1);
  truncate.mutable_set_attr()->mutable_change()->set_size(0);
  for (const pb::Operation& operation : {write, read, truncate}) {
    CHECK(last(operation) == pb::FS_SHARE_DENIED);
  }
  h.clock.AdvanceMs(1501);
  for (const pb::Operation& operation : {write, read, truncate})
    CHECK(last(operation) == pb::FS_OK);
}

uint64_t LapsedClients() {
  return static_cast<uint64_t>(
      metrics::GetGauge("openefs_metadata_lapsed_clients", "",
                        {{"node", "1"}, {"group", std::to_string(kFirstNamespaceGroup)}})
          .Value());
}

TEST_CASE("a client that is gone is no lapsed client, whoever removed it") {
  Harness h;
  h.node.Lead();
  const std::string one = h.Connect("one");
  const std::string other = h.Connect("other");
  h.clock.AdvanceMs(1501);
  h.group->Tend();
  CHECK(LapsedClients() == 2);
  pb::Operation destroy;
  destroy.mutable_expire_client()->set_client_id(ClientOfSession(one));  // as another node's word
  CHECK(h.One(destroy).error() == pb::FS_OK);
  h.group->Tend();
  CHECK(LapsedClients() == 1);
}

// A client of NFSv4.0 has no session: whatever names it renews its lease (RFC 7530 9.5).
TEST_CASE("a client of NFSv4.0 that is named is no lapsed client, and one that is not is") {
  Harness h;
  h.node.Lead();
  pb::Operation set;
  set.mutable_set_client_id()->set_owner_id("old");
  set.mutable_set_client_id()->set_address(std::string(16, 'a'));
  const pb::ExchangeIdResult made = h.One(set).exchange_id();
  pb::Operation confirm;
  confirm.mutable_confirm_client_id()->set_client_id(made.client_id());
  confirm.mutable_confirm_client_id()->set_verifier(made.verifier());
  REQUIRE(h.One(confirm).error() == pb::FS_OK);

  pb::Operation check;
  check.mutable_check_client()->set_client_id(made.client_id());
  pb::SegmentRequest renew = WithSlot(std::string(16, 'a'), 1, check);
  renew.mutable_slot()->set_checksum(1);
  h.clock.AdvanceMs(1400);
  const Answer renewed = h.Run(renew);
  REQUIRE(renewed.ok());
  CHECK((*renewed)->results(0).error() == pb::FS_OK);
  CHECK((*renewed)->client_id() == made.client_id());
  h.clock.AdvanceMs(1400);
  h.group->Tend();
  CHECK(LapsedClients() == 0);
  h.clock.AdvanceMs(200);
  h.group->Tend();
  CHECK(LapsedClients() == 1);  // and not removed, as one would be that never did anything
  CHECK((*h.Run(renew))->results(0).error() == pb::FS_OK);
}

TEST_CASE("clients made without end go as fast as their leases run out") {
  Harness h;
  h.node.Lead();
  const std::string live = h.Connect("live");
  for (int i = 0; i < 3'000; ++i) (void)h.One(ExchangeId("flood " + std::to_string(i), 1));
  h.clock.AdvanceMs(1501);
  (void)h.One(Renew(ClientOfSession(live)));
  for (int round = 0; round < 3; ++round) h.group->Tend();
  h.group->Tend();
  CHECK(LapsedClients() == 0);
  CHECK(h.One(GetSession(live)).error() == pb::FS_OK);
  pb::Operation update = ExchangeId("flood 0", 1, true);
  CHECK(h.One(update).error() == pb::FS_NOENT);
}

TEST_CASE("clients for whose end an entry had no room are expired in a later round") {
  Harness h(kFirstNamespaceGroup, nullptr, /*entry_rows=*/100);
  h.node.Lead();
  std::vector<uint64_t> ids;
  for (int i = 0; i < 64; ++i)
    ids.push_back(h.One(ExchangeId(std::to_string(i), 1)).exchange_id().client_id());
  h.clock.AdvanceMs(1501);
  for (size_t round = 0; round < ids.size(); ++round) h.group->Tend();
  for (const uint64_t id : ids) CHECK(h.One(CreateSession(id, 1)).error() == pb::FS_STALE_CLIENTID);
}

TEST_CASE("a client id that nobody confirms ends with its lease, also under the next leader") {
  Harness h;
  h.node.Lead();
  const uint64_t client = h.One(ExchangeId("unconfirmed", 1)).exchange_id().client_id();
  if (GENERATE(false, true)) {
    h.node.Follow(2);
    h.node.Lead();
  }
  h.clock.AdvanceMs(1001);
  h.group->Tend();
  CHECK(h.One(CreateSession(client, 1)).error() == pb::FS_STALE_CLIENTID);
}

TEST_CASE("entries carry the time of the voters' clocks, and so do the answers to reads") {
  Harness h;
  h.node.voters_ahead_ms = -7'200'000;  // this host is two hours ahead
  h.node.Lead();
  const std::string session = h.Connect("c");
  CHECK(h.group->Machine().time_ms == h.clock.WallMs() - 7'200'000);
  h.clock.AdvanceMs(10'000);
  (void)h.Connect("d");
  CHECK(h.group->Machine().time_ms == h.clock.WallMs() - 7'200'000);
}

TEST_CASE("a new leader's term begins with full leases") {
  Harness h;
  h.node.Lead();
  const std::string session = h.Connect("c");
  h.clock.AdvanceMs(kMaxCourtesyMs * 2);
  h.node.Follow(2);
  h.group->Tend();  // not its business
  h.node.Lead();
  h.group->Tend();
  CHECK(h.One(GetSession(session)).error() == pb::FS_OK);
}

TEST_CASE("clients silent for a day are expired in the background") {
  Harness h;
  h.node.Lead();
  const std::string session = h.Connect("c");
  const std::string other = h.Connect("other");
  h.clock.AdvanceMs(kMaxCourtesyMs);
  (void)h.One(Renew(ClientOfSession(other)));
  h.clock.AdvanceMs(1);
  h.group->Tend();
  CHECK(h.One(GetSession(session)).error() == pb::FS_BADSESSION);
  CHECK(h.One(GetSession(other)).error() == pb::FS_OK);
  const int proposals = h.node.proposals;
  h.group->Tend();
  CHECK(h.node.proposals == proposals);  // nothing left to do
}

void FormatCluster(Harness& h) {
  pb::Operation format;
  format.mutable_format_cluster()->set_cluster_id(std::string(16, 'c'));
  pb::ClusterSecrets* secrets = format.mutable_format_cluster()->mutable_secrets();
  secrets->set_handle_key(std::string(16, 'k'));
  secrets->set_write_verifier(std::string(8, 'v'));
  secrets->set_server_owner("o");
  REQUIRE(h.One(format).error() == pb::FS_OK);
}

// One of them may stand in the future, and would refuse blobs with an earlier time.
TEST_CASE("front-ends are told a time that no group is ahead of") {
  int64_t latest_ns = 0;
  Harness h(kSystemGroup, [&latest_ns] { return latest_ns; });
  h.node.Lead();
  FormatCluster(h);
  pb::Operation get;
  get.mutable_get_cluster_state();
  const auto told_ms = [&] { return static_cast<int64_t>(h.One(get).cluster_state().time_ms()); };
  CHECK(told_ms() == h.clock.WallMs());
  latest_ns = h.clock.WallNs() + 7'200'000'000'000;
  CHECK(told_ms() == h.clock.WallMs() + 7'200'000);
}

TEST_CASE("only a leader that proves it says who holds addresses") {
  Harness h(kSystemGroup);
  h.node.Lead();
  pb::SegmentRequest request;
  pb::FrontEndHeartbeat* heartbeat = request.add_operations()->mutable_front_end_heartbeat();
  heartbeat->mutable_self()->set_id(7);
  heartbeat->mutable_self()->set_holds_addresses(true);
  heartbeat->mutable_self()->set_known_rules(kNewestRules);
  const pb::FrontEndsResult first = h.One(request.operations(0)).front_ends();
  CHECK_FALSE(first.complete());
  REQUIRE(first.front_ends_size() == 1);
  CHECK(first.front_ends(0).id() == 7);
  h.clock.AdvanceMs(FrontEndTable::kLeaseMs - 1);
  h.One(request.operations(0));
  h.clock.AdvanceMs(1);
  CHECK(h.One(request.operations(0)).front_ends().complete());

  h.node.barrier = absl::UnavailableError("no quorum");  // deposed, and does not know
  CHECK(absl::IsUnavailable(h.Run(request).status()));
  h.node.barrier = absl::OkStatus();
  h.node.Follow(2);
  h.node.Lead();
  CHECK_FALSE(h.One(request.operations(0)).front_ends().complete());
}

TEST_CASE("data nodes go down in silence and come up when they are heard") {
  Harness h(kSystemGroup);
  h.node.Lead();
  FormatCluster(h);
  pb::Operation heartbeat;
  heartbeat.mutable_data_node_heartbeat()->set_node_id(1);
  heartbeat.mutable_data_node_heartbeat()->set_store_id(std::string(16, 's'));
  heartbeat.mutable_data_node_heartbeat()->set_address("a:1");
  CHECK(h.One(heartbeat).error() == pb::FS_NOENT);  // register first
  pb::Operation join;
  join.mutable_register_data_node()->set_cluster_id(std::string(16, 'c'));
  pb::DataNode* node = join.mutable_register_data_node()->mutable_node();
  node->set_node_id(1);
  node->set_store_id(std::string(16, 's'));
  node->set_az("a");
  node->set_address("a:1");
  REQUIRE(h.One(join).error() == pb::FS_OK);
  auto status = [&] {
    pb::Operation get;
    get.mutable_get_cluster_state();
    return h.One(get).cluster_state().map().data_nodes(0).status();
  };
  h.clock.AdvanceMs(3000);
  CHECK(h.One(heartbeat).error() == pb::FS_OK);
  h.clock.AdvanceMs(3000);
  h.group->Tend();
  CHECK(status() == pb::NODE_UP);
  h.clock.AdvanceMs(1);
  h.group->Tend();
  CHECK(status() == pb::NODE_DOWN);
  CHECK(h.One(heartbeat).error() == pb::FS_OK);
  h.group->Tend();
  CHECK(status() == pb::NODE_UP);
  heartbeat.mutable_data_node_heartbeat()->set_failing(true);
  CHECK(h.One(heartbeat).error() == pb::FS_OK);
  h.group->Tend();
  CHECK(status() == pb::NODE_DOWN);
  heartbeat.mutable_data_node_heartbeat()->set_failing(false);  // restarted
  CHECK(h.One(heartbeat).error() == pb::FS_OK);
  h.group->Tend();
  CHECK(status() == pb::NODE_UP);
  // Full, or no longer: it registers again, and the map says so.
  for (const bool full : {true, false}) {
    heartbeat.mutable_data_node_heartbeat()->set_full(full);
    CHECK(h.One(heartbeat).error() == pb::FS_NOT_SAME);
    node->set_full(full);
    REQUIRE(h.One(join).error() == pb::FS_OK);
    CHECK(h.One(heartbeat).error() == pb::FS_OK);
    pb::Operation get;
    get.mutable_get_cluster_state();
    CHECK(h.One(get).cluster_state().map().data_nodes(0).full() == full);
  }
  heartbeat.mutable_data_node_heartbeat()->set_store_id(std::string(16, 't'));
  CHECK(h.One(heartbeat).error() == pb::FS_NOT_SAME);
}

}  // namespace
}  // namespace openefs::metadata::testing
