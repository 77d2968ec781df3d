// OPEN and CLOSE among several entries in flight: who waits for whom.
#include "metadata/service/waiting_steps.h"

#include <algorithm>
#include <catch2/catch.hpp>

#include "tests/metadata/service/step_harness.h"
#include "tests/metadata/state/data_operations.h"

namespace openefs::metadata::testing {
namespace {

pb::SegmentRequest SettingMode(const Files& h, const std::string& session, uint32_t sequence) {
  pb::Operation change;
  change.mutable_set_attr()->mutable_change()->set_mode(0644);
  return OnFile(session, sequence, h.file, change);
}

TEST_CASE("steps: one that waits holds back only what it meets, and waits only for that") {
  Files h;
  const std::string remover = h.Connect("remover");
  const std::string writer = h.Connect("writer");
  h.node.commit_at_once = false;
  auto in_the_way = h.Start(OnRoot(remover, 1, Remove("none")));
  h.node.Persist();
  const int proposals = h.node.proposals;
  auto waits = h.Start(OpenOfSlot(h.session, 1));
  auto meets = h.Start(OnRoot(remover, 2, Remove("file")));
  CHECK(h.node.proposals == proposals);
  auto passes = h.Start(SettingMode(h, writer, 1));
  CHECK(h.node.proposals == proposals + 1);
  h.node.Persist();
  h.node.CommitOne();
  REQUIRE(IsAnswered(waits));
  CHECK((*waits.get())->results(1).error() == pb::FS_OK);
  CHECK_FALSE(IsAnswered(passes));
  CHECK(h.node.proposals == proposals + 2);
  h.node.Commit();
  CHECK((*meets.get())->results(1).error() == pb::FS_OK);
}

TEST_CASE("steps: one that has to run alone holds back every entry") {
  Files h;
  const std::string other = h.Connect("other");
  h.Ok(OnRoot(h.session, 3, OpenIt()));
  h.Ok(OnRoot(h.session, 4, Remove("file")));
  h.node.commit_at_once = false;
  auto first = h.Start(SettingMode(h, other, 1));
  h.node.Persist();
  const int proposals = h.node.proposals;
  auto reopened = h.Start(OnFile(h.session, 5, h.file, OpenCurrent(1, "another owner")));
  auto second = h.Start(SettingMode(h, other, 2));
  CHECK(h.node.proposals == proposals);
  h.node.CommitOne();
  CHECK(IsAnswered(reopened));
  CHECK(h.node.proposals == proposals + 1);
  h.node.Commit();
}

TEST_CASE("steps: those that come later do not keep a mutation held back") {
  Files h;
  const std::string clients[] = {h.Connect("one"), h.Connect("two")};
  const auto create = [&h](const std::string& session) {
    h.Start(OnRoot(session, 1, Open("new", 3, "o", pb::Open::GUARDED)));
    h.node.Persist();
  };
  h.node.commit_at_once = false;
  for (const std::string& client : clients) create(client);
  auto early = h.Start(OpenOfSlot(clients[0], 1));
  const int proposals = h.node.proposals;
  auto removed = h.Start(OnRoot(h.session, 3, Remove("none")));
  auto late = h.Start(OpenOfSlot(clients[1], 1));
  CHECK(h.node.proposals == proposals);
  h.node.CommitOne();
  CHECK(IsAnswered(early));
  CHECK_FALSE(IsAnswered(late));
  CHECK(h.node.proposals == proposals + 1);
  h.node.Commit();
  CHECK(IsAnswered(late));
}

TEST_CASE("steps: a refused entry spoils only the entries that were behind it") {
  Files h;
  const std::string other = h.Connect("other");
  h.node.commit_at_once = false;
  uint32_t sequence = 3;
  std::vector<std::future<Answer>> changes;
  const auto step_and_entry = [&] {
    h.Ok(OnRoot(h.session, ++sequence, OpenIt()));
    pb::SegmentRequest change = SettingMode(h, other, 1);
    change.mutable_slot()->set_slot(sequence);
    changes.push_back(h.Start(change));
    h.node.Persist();
  };
  for (int i = 0; i < 3; ++i) step_and_entry();
  h.node.RefuseFirst();
  for (int i = 0; i < 4; ++i) {
    step_and_entry();
    h.node.CommitOne();
  }
  const int before = h.node.proposals;
  h.node.Commit();
  CHECK(h.node.proposals - before <= 1);
  CHECK(std::ranges::all_of(changes, IsAnswered));
}

}  // namespace
}  // namespace openefs::metadata::testing
