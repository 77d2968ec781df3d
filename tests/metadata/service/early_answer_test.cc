// CLOSE and a failed OPEN, answered before a majority holds them.
#include "metadata/service/early_answer.h"

#include <catch2/catch.hpp>

#include "common/metrics/metrics.h"
#include "metadata/contract/close_receipts.h"
#include "metadata/rules.h"
#include "tests/common/wait.h"
#include "tests/metadata/service/step_harness.h"
#include "tests/metadata/service/test_cluster.h"
#include "tests/metadata/state/data_operations.h"

namespace openefs::metadata::testing {
namespace {

// The file is open, and no majority answers from here on.
struct LonelyLeader : Files {
  explicit LonelyLeader(uint32_t rules = kNewestRules) : Files(rules) {
    open = Ok(OnRoot(session, 3, OpenIt())).results(1).open().stateid();
    LogAll();
    node.lease = node.hold_volatiles = true;
  }

  std::future<Answer> StartEarly(pb::SegmentRequest request) {
    request.set_may_answer_early(true);
    return Start(std::move(request));
  }
  pb::CloseReceipt CloseEarly() {
    std::future<Answer> closed = StartEarly(Closing(4, open));
    REQUIRE(IsAnswered(closed));
    const Answer answer = closed.get();
    REQUIRE((*answer)->has_close_receipt());
    return (*answer)->close_receipt();
  }
  // No other replica has heard of the steps.
  void Replace() {
    node.Follow(2);
    node.held_volatiles.clear();
    node.hold_volatiles = false;
    node.Lead();
  }
  pb::FsError Repeat(const pb::CloseReceipt& receipt, int times = 1) {
    pb::Operation repeat;
    for (int i = 0; i < times; ++i) *repeat.mutable_repeat_closes()->add_receipts() = receipt;
    return One(repeat).error();
  }

  pb::Stateid open;
};

TEST_CASE("early answers: a CLOSE that a majority holds by then is repeated without an entry") {
  LonelyLeader h;
  pb::CloseReceipt receipt = h.CloseEarly();
  const std::string how = GENERATE("held", "not held", "of another group");
  if (how != "not held") h.node.ConfirmVolatiles();
  if (how == "of another group") receipt.set_group(receipt.group() + 1);
  const int before = h.node.proposals;
  CHECK(h.Repeat(receipt) == pb::FS_OK);
  CHECK((h.node.proposals == before) == (how == "held"));
  h.LogAll();
  CHECK(h.CountStates() == 0);
}

TEST_CASE("early answers: the repeat of a lost CLOSE ends the open and frees an unlinked file") {
  LonelyLeader h;
  const pb::CloseReceipt receipt = h.CloseEarly();
  h.Replace();
  h.Ok(OnRoot(h.Connect("other"), 1, Remove("file")));
  REQUIRE(h.CountStates() == 1);
  CHECK(h.Repeat(receipt, 2) == pb::FS_OK);
  CHECK(h.CountStates() == 0);
  h.Purge();
  CHECK(h.Find(5) == pb::FS_STALE);
}

TEST_CASE("early answers: a repeat spares every open but the one that was closed") {
  LonelyLeader h;
  pb::CloseReceipt receipt = h.CloseEarly();
  h.Replace();
  SECTION("opened again") { h.Ok(OnRoot(h.session, 5, OpenIt())); }
  SECTION("any seqid") { receipt.mutable_stateid()->set_seqid(0); }
  SECTION("another client's") { receipt.set_client_id(receipt.client_id() + 1); }
  SECTION("malformed") { receipt.mutable_stateid()->set_other("short"); }
  CHECK(h.Repeat(receipt) == pb::FS_OK);
  CHECK(h.Repeat(receipt, kMaxReceiptsPerRepeat + 1) == pb::FS_INVAL);
  CHECK(h.CountStates() == 1);
}

TEST_CASE("early answers: an OPEN that finds no file needs no majority, and no receipt") {
  LonelyLeader h;
  auto missed = h.StartEarly(OnRoot(h.session, 4, Open("missing", 1, "owner")));
  REQUIRE(IsAnswered(missed));
  const Answer answer = missed.get();
  CHECK((*answer)->results(1).error() == pb::FS_NOENT);
  CHECK_FALSE((*answer)->has_close_receipt());
}

TEST_CASE("early answers: every other step waits for a majority") {
  LonelyLeader h;
  pb::SegmentRequest request = h.Closing(4, h.open);
  request.set_may_answer_early(true);
  pb::Operation& operation = *request.mutable_operations(1);
  SECTION("without a lease") { h.node.lease = false; }
  SECTION("of a front-end that would not repeat it") { request.clear_may_answer_early(); }
  SECTION("a CLOSE by seqid 0") { operation.mutable_close()->mutable_stateid()->set_seqid(0); }
  SECTION("a CLOSE that fails") { operation.mutable_close()->mutable_stateid()->set_seqid(9); }
  SECTION("an OPEN that succeeds") { operation = OpenCurrent(1, "second"); }
  SECTION("an OPEN behind the CLOSE") { *request.add_operations() = OpenCurrent(1, "second"); }
  auto waits = h.Start(request);
  CHECK_FALSE(IsAnswered(waits));
  h.node.ConfirmVolatiles();
  REQUIRE(IsAnswered(waits));
  CHECK_FALSE((*waits.get())->has_close_receipt());
}

TEST_CASE("early answers: none where a late copy could create, or owners count requests") {
  pb::SegmentRequest request = OnRoot(std::string(16, 's'), 1, OpenIt());
  request.set_may_answer_early(true);
  pb::SegmentResponse response;
  response.add_results();
  response.add_results()->set_error(pb::FS_ISDIR);
  REQUIRE(MayAnswerEarly(request, response));
  SECTION("creation") {
    request.mutable_operations(1)->mutable_open()->set_create_mode(pb::Open::UNCHECKED);
  }
  SECTION("NFSv4.0") { request.mutable_slot()->set_checksum(1); }
  CHECK_FALSE(MayAnswerEarly(request, response));
}

TEST_CASE("early answers: a client repeats a CLOSE that only a dead leader had") {
  TestCluster cluster;
  cluster.read_leases = true;
  for (NodeId node = 1; node <= TestCluster::kNodes; ++node) {
    cluster.Kill(node);
    cluster.Start(node);
  }
  const auto client = cluster.MakeClient();
  Format(*client);
  Session session(client.get(), "client");
  const auto& early = metrics::GetCounter("openefs_metadata_early_answers_total", "");
  // On a slow machine the lease may end before the CLOSE arrives.
  for (const auto before = early.Value(); early.Value() == before;) {
    const Answer opened =
        Run(*client, session.Next({PutRoot(), Open("file", 3, "owner", pb::Open::UNCHECKED)}));
    REQUIRE(opened.ok());
    const pb::Stateid open = (*opened)->results(1).open().stateid();
    const pb::Operation put = PutFile((*opened)->registers().current());
    pb::SegmentRequest closing = session.Next({put, Close(open)});
    closing.set_may_answer_early(true);
    REQUIRE(Run(*client, Session::Plain({put})).ok());  // its barrier renews the lease
    const NodeId leader = cluster.WaitForLeader(kFirstNamespaceGroup);
    cluster.SetCutOff(leader, true);
    REQUIRE(Run(*client, closing).value()->results(1).error() == pb::FS_OK);
    cluster.Kill(leader);
    pb::Operation read;
    *read.mutable_read_plan()->mutable_stateid() = open;
    CHECK(Eventually([&] {
      const Answer answer = Run(*client, session.Next({put, read}));
      return answer.ok() && (*answer)->results().rbegin()->error() == pb::FS_BAD_STATEID;
    }));
    cluster.SetCutOff(leader, false);
    cluster.Start(leader);
  }
}

}  // namespace
}  // namespace openefs::metadata::testing
