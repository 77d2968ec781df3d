#include "server/nfs4/session_table.h"

#include <catch2/catch.hpp>
#include <string>
#include <vector>

namespace openefs::nfs4 {
namespace {

using Kind = SlotVerdict::Kind;

pb::ChannelAttributes Channel(uint32_t slots = 4) {
  pb::ChannelAttributes channel;
  channel.set_max_request_bytes(4096);
  channel.set_max_response_bytes(4096);
  channel.set_max_cached_response_bytes(1024);
  channel.set_max_operations(8);
  channel.set_max_requests(slots);
  return channel;
}

ReplyBody Body(const std::string& text) {
  return std::make_shared<const BufferList>(BufferList{Buffer::Copy(text)});
}

const Export& AnyExport() {
  static const Export exported = [] {
    pb::ClusterSecrets secrets;
    secrets.set_handle_key(std::string(16, 'k'));
    return Export(secrets, {.file_system = 1});
  }();
  return exported;
}

constexpr uint64_t kHere = 1;       // a connection
constexpr uint64_t kElsewhere = 2;  // another

struct Slots {
  explicit Slots(bool fresh)
      : session(std::string(16, 's'), AnyExport(), 7, Channel(), fresh,
                std::make_shared<std::atomic<size_t>>(0)) {}

  SlotVerdict Begin(uint32_t sequence_id, uint64_t connection = kHere, uint64_t fingerprint = 5) {
    SlotVerdict verdict = session.Begin({0, sequence_id, fingerprint, connection});
    if (verdict.kind == Kind::kExecute) run = verdict.run;
    return verdict;
  }
  void End(SlotOutcome outcome, const std::string& reply, bool keep) {
    session.End(run, {.outcome = outcome, .reply = Body(reply), .keep = keep});
  }
  // Begins and ends a request that must run.
  void Run(uint32_t sequence_id, bool keep = true, uint64_t connection = kHere) {
    REQUIRE(Begin(sequence_id, connection).kind == Kind::kExecute);
    End(SlotOutcome::kDone, "reply " + std::to_string(sequence_id), keep);
  }

  Session session;
  SlotRun run;  // the last that was to be executed
};

TEST_CASE("a copy of a request that runs joins it") {
  // The rule that other servers got wrong: it comes first here.
  Slots slots(true);
  REQUIRE(slots.Begin(1).kind == Kind::kExecute);
  std::vector<std::string> answers;
  const auto joiner = [&answers](ReplyBody reply) { answers.emplace_back(reply->front().view()); };
  for (size_t i = 0; i < kMaxJoiners; ++i) {
    CHECK(slots.Begin(1, kElsewhere).kind == Kind::kRunning);
    CHECK(slots.session.Join({0, 1, 5, kElsewhere}, joiner));
  }
  const SlotVerdict one_more = slots.Begin(1, kElsewhere);
  CHECK(one_more.kind == Kind::kError);
  CHECK(one_more.status == NFS4ERR_DELAY);
  CHECK_FALSE(slots.session.Join({0, 1, 5, kElsewhere}, joiner));
  CHECK(answers.empty());
  slots.End(SlotOutcome::kDone, "done", false);
  CHECK(answers == std::vector<std::string>(kMaxJoiners, "done"));
  CHECK_FALSE(slots.session.Join({0, 1, 5, kElsewhere}, joiner));  // it runs no more
}

TEST_CASE("a request that is not the one that runs") {
  Slots slots(true);
  REQUIRE(slots.Begin(1).kind == Kind::kExecute);
  CHECK(slots.Begin(2).status == NFS4ERR_SEQ_MISORDERED);
  CHECK(slots.Begin(0).status == NFS4ERR_SEQ_MISORDERED);
  CHECK(slots.Begin(1, kHere, 6).status == NFS4ERR_SEQ_FALSE_RETRY);
}

// A front-end that was cut off still tries to get its copy of a request through, when the client
// has long been served by another one and comes back.
TEST_CASE("a client that has gone on elsewhere does not wait for an old copy") {
  Slots slots(true);
  slots.Run(1);
  REQUIRE(slots.Begin(2).kind == Kind::kExecute);
  const SlotRun old = slots.run;
  std::vector<bool> answered;
  CHECK(slots.session.Join({0, 2, 5, kElsewhere},
                           [&](ReplyBody reply) { answered.push_back(reply != nullptr); }));
  CHECK(slots.Begin(9).status == NFS4ERR_SEQ_MISORDERED);  // on the same connection
  CHECK(slots.Begin(1, kElsewhere).status == NFS4ERR_SEQ_MISORDERED);

  REQUIRE(slots.Begin(9, kElsewhere).kind == Kind::kExecute);
  CHECK(answered == std::vector<bool>{false});  // that copy has to look again, and is too late
  CHECK(slots.Begin(2, kElsewhere).status == NFS4ERR_SEQ_MISORDERED);
  slots.session.End(old, {SlotOutcome::kDone, Body("too late"), true});
  CHECK(slots.Begin(9, kElsewhere).kind == Kind::kRunning);
  SECTION("the new one ends") {
    slots.End(SlotOutcome::kDone, "nine", true);
    CHECK(slots.Begin(9, kElsewhere).reply->front().view() == "nine");
    CHECK(slots.Begin(11, kElsewhere).status == NFS4ERR_SEQ_MISORDERED);
  }
  SECTION("the new one is left open") {
    slots.End(SlotOutcome::kUndecided, "delay", true);
    CHECK(slots.Begin(9, kElsewhere).kind == Kind::kExecute);
  }
}

TEST_CASE("sequence ids of a known slot") {
  Slots slots(true);
  CHECK(slots.Begin(0).status == NFS4ERR_SEQ_MISORDERED);  // no request has number 0
  slots.Run(1);
  slots.Run(2);

  SECTION("a retry is answered from what was kept") {
    const SlotVerdict verdict = slots.Begin(2);
    REQUIRE(verdict.kind == Kind::kReplay);
    CHECK(verdict.reply->front().view() == "reply 2");
    CHECK(slots.Begin(2, kElsewhere).kind == Kind::kReplay);
  }
  SECTION("a retry of another shape is false") {
    CHECK(slots.Begin(2, kHere, 99).status == NFS4ERR_SEQ_FALSE_RETRY);
  }
  SECTION("behind and ahead are misordered") {
    CHECK(slots.Begin(1).status == NFS4ERR_SEQ_MISORDERED);
    CHECK(slots.Begin(4).status == NFS4ERR_SEQ_MISORDERED);
    CHECK(slots.Begin(0xffffffff).status == NFS4ERR_SEQ_MISORDERED);
    CHECK(slots.Begin(3).kind == Kind::kExecute);
  }
  SECTION("a client that comes back from another front-end may be ahead, never behind") {
    CHECK(slots.Begin(1, kElsewhere).status == NFS4ERR_SEQ_MISORDERED);
    CHECK(slots.Begin(90, kElsewhere).kind == Kind::kExecute);
  }
}

TEST_CASE("a retry whose reply was not kept runs again") {
  Slots slots(true);
  slots.Run(1, false);
  CHECK(slots.Begin(1).kind == Kind::kExecute);
  slots.End(SlotOutcome::kDone, "again", true);
  CHECK(slots.Begin(1).kind == Kind::kReplay);
  slots.Run(2);
}

TEST_CASE("sequence ids wrap around") {
  Slots slots(false);
  slots.Run(0xfffffffe);
  slots.Run(0xffffffff);
  slots.Run(0);
  CHECK(slots.Begin(0).kind == Kind::kReplay);
  CHECK(slots.Begin(0xffffffff).status == NFS4ERR_SEQ_MISORDERED);
  slots.Run(1);
}

TEST_CASE("an unknown slot takes any sequence id") {
  Slots slots(false);
  slots.Run(4711);
  CHECK(slots.Begin(4711).kind == Kind::kReplay);
  CHECK(slots.Begin(4713).status == NFS4ERR_SEQ_MISORDERED);
  slots.Run(4712);
}

TEST_CASE("a request whose outcome is open is expected again") {
  Slots slots(true);
  slots.Run(1);
  REQUIRE(slots.Begin(2).kind == Kind::kExecute);
  slots.End(SlotOutcome::kUndecided, "delay", true);
  CHECK(slots.Begin(1).kind == Kind::kExecute);  // its reply made room for that of 2
  slots.End(SlotOutcome::kDone, "one", true);
  slots.Run(2);
  CHECK(slots.Begin(2).kind == Kind::kReplay);
}

TEST_CASE("the blobs of a request left undecided are for its retry alone") {
  Slots slots(true);
  REQUIRE(slots.Begin(1).blobs.empty());
  const std::vector<datastore::WrittenBlob> blobs = {{.id = {1, 2}, .length = 3}};
  slots.session.End(slots.run, {.reply = Body("delay"), .blobs = blobs});
  const uint64_t fingerprint = GENERATE(5, 6);
  const SlotVerdict again = slots.Begin(1, kElsewhere, fingerprint);
  REQUIRE(again.kind == Kind::kExecute);
  CHECK(again.blobs.size() == (fingerprint == 5 ? 1 : 0));
  slots.End(SlotOutcome::kDone, "done", false);
  CHECK(slots.Begin(1, kHere, fingerprint).blobs.empty());
}

TEST_CASE("a slot that the metadata contradicted is unknown again") {
  Slots slots(true);
  slots.Run(1);
  REQUIRE(slots.Begin(2).kind == Kind::kExecute);
  slots.End(SlotOutcome::kForget, "misordered", false);
  slots.Run(17);
}

TEST_CASE("slots beyond the session's") {
  Slots slots(true);
  CHECK(slots.session.Begin({3, 1, 5, kHere}).kind == Kind::kExecute);
  CHECK(slots.session.Begin({4, 1, 5, kHere}).status == NFS4ERR_BADSLOT);
  CHECK(slots.session.Begin({0xffffffff, 1, 5, kHere}).status == NFS4ERR_BADSLOT);
}

TEST_CASE("kept replies are bounded in all") {
  auto kept = std::make_shared<std::atomic<size_t>>(0);
  {
    Session session(std::string(16, 's'), AnyExport(), 7, Channel(2), true, kept);
    const auto big = Body(std::string(kMaxKeptReplyBytes - 2 * kKeptReplyOverheadBytes - 10, 'x'));
    const auto run = [&](uint32_t slot, uint32_t sequence_id, const ReplyBody& reply) {
      const SlotVerdict verdict = session.Begin({slot, sequence_id, 5, kHere});
      REQUIRE(verdict.kind == Kind::kExecute);
      session.End(verdict.run, {SlotOutcome::kDone, reply, true});
    };
    run(0, 1, big);
    run(1, 1, Body("0123456789-"));  // does not fit
    CHECK(kept->load() == kMaxKeptReplyBytes - kKeptReplyOverheadBytes - 10);
    run(1, 1, Body("small"));
    CHECK(session.Begin({1, 1, 5, kHere}).kind == Kind::kReplay);
    run(0, 2, Body("x"));  // gives the big one back
    CHECK(kept->load() == 6 + 2 * kKeptReplyOverheadBytes);
  }
  CHECK(kept->load() == 0);
}

TEST_CASE("a table finds, forgets and evicts") {
  ManualClock clock;
  SessionTable table(&clock);
  const std::string one(16, '1');
  const std::string two(16, '2');
  CHECK(table.Find(one) == nullptr);
  auto first = table.Insert(one, AnyExport(), 11, Channel(), true);
  CHECK(table.Insert(one, AnyExport(), 11, Channel(), false) ==
        first);  // the one that is there stays
  table.Insert(two, AnyExport(), 22, Channel(), true);
  CHECK(table.TakeUsed().size() == 2);
  CHECK(table.TakeUsed().empty());
  CHECK(table.Find(one) == first);
  CHECK(table.TakeUsed().size() == 1);

  clock.AdvanceMs(1000);
  table.EvictIdle(500);
  CHECK(table.size() == 1);  // somebody holds the first
  CHECK(table.Find(two) == nullptr);
  table.Erase(one);
  CHECK(table.Find(one) == nullptr);
  CHECK(first->gone);
  table.Erase(one);
}

}  // namespace
}  // namespace openefs::nfs4
