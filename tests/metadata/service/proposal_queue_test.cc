#include "metadata/service/proposal_queue.h"

#include <catch2/catch.hpp>
#include <map>

#include "tests/common/pausable_clock.h"

namespace openefs::metadata {
namespace {

struct Proposed {
  pb::MetadataEntry entry;
  std::shared_ptr<SegmentProposal> proposal;

  void Apply() {
    for (const pb::SegmentRequest& segment : entry.segments()) {
      // The answer says whose it is.
      proposal->responses.emplace_back().add_results()->set_access(segment.group());
    }
    proposal->OnApplied();
  }
};

// A log that keeps what it is given.
struct Harness {
  std::deque<Proposed> log;
  std::vector<uint64_t> lapsed;
  PausableClock clock;
  SeededRandom random{1};
  ProposalQueue queue{[this](std::string data, std::shared_ptr<SegmentProposal> proposal) {
                        Proposed& proposed = log.emplace_back();
                        REQUIRE(proposed.entry.ParseFromString(data));
                        proposed.proposal = std::move(proposal);
                      },
                      [this] { return lapsed; }, &clock, &random};

  std::map<uint32_t, absl::StatusOr<uint32_t>> answers;  // by tag

  void Push(uint32_t tag, size_t bytes = 100, bool open = false) {
    auto request = std::make_unique<pb::SegmentRequest>();
    request->set_group(tag);
    if (open) request->add_operations()->mutable_open();
    queue.Push(std::move(request), bytes, [this, tag](auto response) {
      REQUIRE_FALSE(answers.contains(tag));
      if (response.ok()) {
        answers.emplace(tag, (*response)->results(0).access());
      } else {
        answers.emplace(tag, response.status());
      }
    });
  }
};

// Goes at once, as long as there is room for another entry.
constexpr size_t kLong = kBytesWorthAnotherEntry;

TEST_CASE("what comes while an entry is being written waits for it, and goes together") {
  Harness h;
  for (uint32_t tag = 1; tag <= 10; ++tag) h.Push(tag);
  REQUIRE(h.log.size() == 1);
  CHECK(h.log[0].entry.segments_size() == 1);
  h.log[0].Apply();
  REQUIRE(h.log.size() == 2);
  CHECK(h.log[1].entry.segments_size() == 9);
  h.Push(11);
  h.log[1].Apply();
  REQUIRE(h.log.size() == 3);
  h.log[2].Apply();
  REQUIRE(h.answers.size() == 11);
  for (const auto& [tag, answer] : h.answers) CHECK(*answer == tag);
  CHECK(h.queue.queued() == 0);
}

TEST_CASE("four writers wait for the leader's disk, and not for each other's round trips") {
  Harness h;
  h.Push(1);
  for (uint32_t tag = 2; tag <= 4; ++tag) {
    h.Push(tag);
    REQUIRE(h.log.size() == tag - 1);
    h.log.back().proposal->OnPersisted();
    REQUIRE(h.log.size() == tag);
  }
  h.log.back().proposal->OnPersisted();
  h.log[0].Apply();
  h.Push(5);
  CHECK(h.log.size() == 5);
}

TEST_CASE("busy replicas get one entry at a time, and distant ones a pipeline") {
  Harness h;
  uint32_t tag = 0;
  // Whether a second writer's entry went before the first one's was applied.
  const auto overlaps = [&](int64_t latency_ms) {
    const size_t first = h.log.size();
    h.Push(++tag);
    h.log.back().proposal->OnPersisted();
    h.Push(++tag);
    const bool has_overlapped = h.log.size() == first + 2;
    for (size_t i = first; i < first + 2; ++i) {
      if (i == first || !has_overlapped) h.clock.AdvanceMs(latency_ms);
      h.log.at(i).Apply();
    }
    return has_overlapped;
  };
  for (int i = 0; i < 10; ++i) CHECK(overlaps(1));
  for (int i = 0; i < 5; ++i) overlaps(10);
  CHECK_FALSE(overlaps(10));
  SECTION("the queues drain") {
    for (int i = 0; i < 20; ++i) overlaps(1);
    CHECK(overlaps(1));
  }
  SECTION("the path has become longer") {
    for (int i = 0; i < 110; ++i) overlaps(10);
    CHECK(overlaps(10));
  }
}

TEST_CASE("the more segments are in flight, the more share the next entry") {
  Harness h;
  constexpr uint32_t kWriters = 64;
  for (uint32_t tag = 0; tag < kWriters; ++tag) h.Push(tag);
  constexpr size_t kEntries = 100;
  uint32_t tag = kWriters;
  for (size_t i = 0; i < kEntries; ++i) {
    h.log.at(i).Apply();
    for (int answered = h.log[i].entry.segments_size(); answered > 0; --answered) {
      h.Push(tag++);
      h.log.back().proposal->OnPersisted();
    }
  }
  CHECK((tag - kWriters) / kEntries >= kWriters / 5);
}

TEST_CASE("after a pause of the leader, entries tell recalls that nobody was served") {
  Harness h;
  h.queue.BeginTerm();
  const auto serving_ms = [&h](uint32_t tag) {
    h.Push(tag);
    h.log.back().Apply();
    return h.clock.WallMs() - static_cast<int64_t>(h.log.back().entry.leading_since_ms());
  };
  h.clock.AdvanceMs(5'000);
  CHECK(serving_ms(1) == 5'000);
  h.clock.PauseMs(95'000);
  h.clock.AdvanceMs(1);
  CHECK(serving_ms(2) == 0);
  h.clock.AdvanceMs(5'000);
  CHECK(serving_ms(3) == 5'000);
}

TEST_CASE("many, or long ones, do not wait for the entry in flight") {
  Harness h;
  h.Push(1);
  for (uint32_t tag = 2; tag <= kWorthAnotherEntry; ++tag) h.Push(tag);
  REQUIRE(h.log.size() == 1);
  h.Push(100);
  REQUIRE(h.log.size() == 2);
  CHECK(h.log[1].entry.segments_size() == kWorthAnotherEntry);
  h.Push(101);
  REQUIRE(h.log.size() == 2);
  h.Push(102, kLong);
  REQUIRE(h.log.size() == 3);
  CHECK(h.log[2].entry.segments_size() == 2);
  for (uint32_t more = 3; more < kMaxEntriesInFlight; ++more) h.Push(200 + more, kLong);
  h.Push(103, kLong);
  REQUIRE(h.log.size() == kMaxEntriesInFlight);
  h.log[1].Apply();
  CHECK(h.log.back().entry.segments(0).group() == 103);
  // What went is counted no more.
  h.Push(104);
  h.log[0].Apply();
  CHECK(h.log.size() == kMaxEntriesInFlight + 1);
  for (size_t i = 2; i < h.log.size(); ++i) h.log[i].Apply();
  CHECK(h.answers.size() == kWorthAnotherEntry + 2 + kMaxEntriesInFlight);
}

// Each says which steps came before it.
TEST_CASE("entries are proposed in the order in which they were made") {
  std::vector<uint32_t> proposed;
  ManualClock clock;
  SeededRandom random{1};
  std::vector<std::shared_ptr<SegmentProposal>> proposals;
  std::function<void(uint32_t)> push;
  ProposalQueue queue(
      [&](const std::string& data, std::shared_ptr<SegmentProposal> proposal) {
        pb::MetadataEntry entry;
        REQUIRE(entry.ParseFromString(data));
        const uint32_t tag = entry.segments(0).group();
        if (tag == 1) push(2);  // another thread is faster
        proposed.push_back(tag);
        proposals.push_back(std::move(proposal));
      },
      [] { return std::vector<uint64_t>(); }, &clock, &random);
  push = [&queue](uint32_t tag) {
    auto request = std::make_unique<pb::SegmentRequest>();
    request->set_group(tag);
    queue.Push(std::move(request), kLong, [](const auto&) {});
  };
  push(1);
  CHECK(proposed == std::vector<uint32_t>{1, 2});
  for (const auto& proposal : proposals) proposal->OnDropped(absl::UnavailableError(""));
}

TEST_CASE("an entry has a limit of segments and of bytes") {
  Harness h;
  for (int i = 0; i < kMaxEntriesInFlight; ++i) h.Push(1000 + i, kLong);
  for (uint32_t tag = 1; tag <= 300; ++tag) h.Push(tag);
  h.log[0].Apply();
  CHECK(h.log.back().entry.segments_size() == kMaxSegmentsPerEntry);
  h.log[1].Apply();
  CHECK(h.log.back().entry.segments_size() == 300 - kMaxSegmentsPerEntry);

  Harness big;
  for (int i = 0; i < kMaxEntriesInFlight; ++i) big.Push(1000 + i, kLong);
  big.Push(1, kMaxEntryBytes - 10);
  big.Push(2, 11);
  big.Push(3, kMaxEntryBytes * 2);  // too large for any entry: it goes alone
  for (int i = 0; i < 3; ++i) {
    big.log[i].Apply();
    CHECK(big.log.back().entry.segments_size() == 1);
    CHECK(big.log.back().entry.segments(0).group() == static_cast<uint32_t>(i + 1));
  }
}

TEST_CASE("a full queue pushes back, and has room again when entries are applied") {
  Harness h;
  for (uint32_t tag = 0; tag < kMaxSegmentsQueued; ++tag) h.Push(tag);
  h.Push(100'000);
  REQUIRE(h.answers.size() == 1);
  CHECK(absl::IsUnavailable(h.answers.begin()->second.status()));
  h.log[0].Apply();
  h.Push(100'001);
  CHECK(h.answers.size() == 2);  // the applied one; the new one waits
  for (size_t i = 1; i < h.log.size(); ++i) h.log[i].Apply();
  CHECK(h.answers.size() == kMaxSegmentsQueued + 2);

  Harness bytes;
  bytes.Push(1, kMaxBytesQueued);
  bytes.Push(2, kMaxBytesQueued / 4 + 1);  // beyond what is left for those who do not flood
  CHECK(absl::IsUnavailable(bytes.answers.at(2).status()));
  bytes.log[0].Apply();
}

TEST_CASE("a dropped entry is the fate of each of its segments") {
  Harness h;
  for (uint32_t tag = 1; tag <= 3; ++tag) h.Push(tag, kLong);
  h.Push(4);
  h.Push(5);
  h.log[0].Apply();
  h.log[1].proposal->OnDropped(absl::UnavailableError("not leader"));
  CHECK(absl::IsUnavailable(h.answers.at(2).status()));
  REQUIRE(h.log.size() == 3);
  h.log[2].Apply();
  REQUIRE(h.log.size() == 4);
  h.log[3].proposal->OnDropped(absl::UnknownError("leadership went"));
  CHECK(absl::IsUnknown(h.answers.at(4).status()));
  CHECK(absl::IsUnknown(h.answers.at(5).status()));
  CHECK(h.queue.queued() == 0);
}

TEST_CASE("a segment that one entry did not end goes first into the next") {
  Harness h;
  for (uint32_t tag = 1; tag <= 3; ++tag) h.Push(tag);
  h.log[0].Apply();
  REQUIRE(h.log.size() == 2);
  h.Push(4);
  h.log[1].proposal->responses.resize(2);
  h.log[1].proposal->responses[0].add_results()->set_access(2);
  h.log[1].proposal->OnApplied();
  CHECK(*h.answers.at(2) == 2);
  CHECK_FALSE(h.answers.contains(3));
  CHECK(h.queue.queued() == 2);
  REQUIRE(h.log.size() == 3);
  REQUIRE(h.log[2].entry.segments_size() == 2);
  CHECK(h.log[2].entry.segments(0).SerializeAsString() ==
        h.log[1].entry.segments(1).SerializeAsString());
  h.log[2].Apply();
  CHECK(*h.answers.at(3) == 3);
  CHECK(h.answers.size() == 4);
  CHECK(h.queue.queued() == 0);
  CHECK(h.queue.queued_bytes() == 0);
}

TEST_CASE("an entry carries time, random bits and, where they matter, lapsed clients") {
  Harness h;
  h.lapsed = {5, 6};
  h.Push(1);
  h.clock.AdvanceMs(7);
  h.Push(2, kLong, true);
  CHECK(h.log[0].entry.lapsed_clients_size() == 0);
  CHECK(h.log[1].entry.lapsed_clients_size() == 2);
  CHECK(h.log[1].entry.wall_time_ns() - h.log[0].entry.wall_time_ns() == 7'000'000);
  CHECK(h.log[0].entry.random_seed() != h.log[1].entry.random_seed());
  h.log[0].Apply();
  h.log[1].Apply();
}

TEST_CASE("what arrives in one message shares one entry") {
  Harness h;
  {
    const Turn message;
    for (uint32_t tag = 1; tag <= 4; ++tag) h.Push(tag);
    SECTION("at the end of the turn") { CHECK(h.log.empty()); }
    SECTION("or when the node stops") {
      h.queue.Drain();
      CHECK(h.log.size() == 1);
    }
  }
  REQUIRE(h.log.size() == 1);
  CHECK(h.log[0].entry.segments_size() == 4);
  h.log[0].Apply();
}

}  // namespace
}  // namespace openefs::metadata
