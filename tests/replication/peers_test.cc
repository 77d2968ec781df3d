// Who is let in: nodes that introduce themselves to each other, under virtual time.
#include "replication/node/peers/peers.h"

#include <catch2/catch.hpp>
#include <deque>
#include <filesystem>
#include <fstream>

#include "common/crypto/root_key_proof.h"
#include "common/files.h"
#include "tests/common/temp_dir.h"
#include "tests/disk/memory_file_system.h"
#include "tests/replication/peers_net.h"

namespace openefs::replication::peers_testing {
namespace {

std::string TroubleWith(Process& process, NodeId node) {
  for (const Peers::View& view : process.peers->Views()) {
    if (view.node == node) return view.trouble;
  }
  return "";
}

void StartThree(Net& net) {
  for (const NodeId node : {1, 2, 3}) net.Start(std::to_string(node), node);
  net.Run(1'000);
  for (const char* name : {"1", "2", "3"}) REQUIRE(net.at(name).peers->formed());
}

TEST_CASE("a node's newest address spreads without a quorum, and no older one comes back") {
  Net net({1, 2, 3});
  StartThree(net);
  const pb::ReplicaMember in_the_log = *net.at("1").peers->identity().Find(3);
  const auto restart = [&](NodeId node, const std::string& address_of_3, uint64_t generation) {
    Net::Setup setup;
    setup.configured.emplace_back().set_node_id(3);
    setup.configured.back().set_address(address_of_3);
    setup.configured.back().set_address_generation(generation);
    net.Kill(std::to_string(node));
    net.Start(std::to_string(node), node, setup);
    net.Run(2'000);
  };
  const auto known_to = [&](const char* name) {
    return net.at(name).peers->identity().Find(3)->address();
  };
  net.Kill("2");
  restart(3, "moved:1", 5);
  CHECK(known_to("1") == "moved:1");
  net.Kill("3");
  restart(2, "older:1", 4);
  CHECK(known_to("2") == "moved:1");
  REQUIRE(net.at("1").peers->Record({in_the_log}).ok());
  net.Kill("2");
  restart(1, "first:1", 0);
  CHECK(known_to("1") == "moved:1");
  restart(1, "told:1", 6);
  CHECK(known_to("1") == "told:1");
}

TEST_CASE("three fresh nodes form once all have met, and then two are enough") {
  Net net({1, 2, 3});
  net.Start("1", 1);
  net.Start("2", 2);
  net.Run(60'000);
  CHECK_FALSE(net.at("1").peers->formed());
  CHECK_FALSE(net.Talks("1", "2"));
  net.Start("3", 3);
  net.Run(1'000);
  for (const char* name : {"1", "2", "3"}) CHECK(net.at(name).peers->formed());
  CHECK(net.Talks("1", "2"));
  CHECK(net.Talks("2", "3"));
  for (const char* name : {"1", "2", "3"}) net.Kill(name);
  net.Start("1", 1);
  net.Start("2", 2);
  CHECK(net.at("1").peers->formed());
  net.Run(1'000);
  CHECK(net.Talks("1", "2"));
}

TEST_CASE("no node forms before all have the same on record, whichever connection is cut") {
  const std::vector<std::pair<std::string, std::string>> all = {{"1", "2"}, {"1", "3"}, {"2", "1"},
                                                                {"2", "3"}, {"3", "1"}, {"3", "2"}};
  for (unsigned mask = 1; mask < 64; ++mask) {
    Net net({1, 2, 3});
    for (unsigned i = 0; i < 6; ++i) {
      if ((mask >> i & 1) != 0) net.cuts.insert(all[i]);
    }
    for (const NodeId node : {1, 2, 3}) net.Start(std::to_string(node), node);
    net.Run(1'000);
    // Whoever takes part could not be exchanged by a wiped one without being noticed by any other.
    for (const NodeId formed : {1, 2, 3}) {
      if (!net.at(std::to_string(formed)).peers->formed()) continue;
      for (const NodeId other : {1, 2, 3}) {
        if (other == formed) continue;
        INFO("mask " << mask << ", " << formed << " formed, on record with " << other << "?");
        const Identity& theirs = net.at(std::to_string(other)).peers->identity();
        REQUIRE(theirs.Find(formed) != nullptr);
        CHECK(theirs.Find(formed)->incarnation() ==
              net.at(std::to_string(formed)).peers->identity().incarnation());
      }
    }
    net.cuts.clear();
    net.Run(2'000);
    for (const char* name : {"1", "2", "3"}) CHECK(net.at(name).peers->formed());
  }
}

TEST_CASE("a wiped node is refused by those who knew it, with a line on both sides") {
  Net net({1, 2, 3});
  StartThree(net);
  net.Kill("3");
  std::filesystem::remove_all(net.Directory("3"));
  net.Start("3", 3);
  net.Run(2'000);
  CHECK_FALSE(net.at("3").peers->formed());
  const absl::Status& fatal = net.at("3").peers->fatal();
  CHECK(fatal.code() == absl::StatusCode::kFailedPrecondition);
  CHECK(fatal.message().find("cannot reuse its id") != absl::string_view::npos);
  CHECK_FALSE(net.Talks("3", "1"));
  CHECK_FALSE(net.Talks("1", "3"));
  CHECK(TroubleWith(net.at("1"), 3).find("another directory") != std::string::npos);
  CHECK(net.Talks("1", "2"));
}

TEST_CASE("a node that is wiped before the cluster has formed is refused all the same") {
  Net net({1, 2, 3});
  net.Start("1", 1);
  net.Start("2", 2);
  net.Run(1'000);
  net.Kill("2");
  std::filesystem::remove_all(net.Directory("2"));
  net.Start("2", 2);
  net.Start("3", 3);
  net.Run(5'000);
  CHECK_FALSE(net.at("2").peers->fatal().ok());
  for (const char* name : {"1", "2", "3"}) CHECK_FALSE(net.at(name).peers->formed());
}

TEST_CASE("of two processes with one identity the second is refused, until the first is silent") {
  Net net({1, 2, 3});
  StartThree(net);
  std::filesystem::copy(net.Directory("3"), net.Directory("copy"));
  net.Start("copy", 3, {.directory = "copy"});
  net.Run(5'000);
  CHECK_FALSE(net.Talks("copy", "1"));
  CHECK_FALSE(net.Talks("copy", "2"));
  CHECK(net.Talks("3", "1"));
  CHECK(net.Talks("1", "3"));
  CHECK(TroubleWith(net.at("copy"), 1).find("runs twice") != std::string::npos);
  net.Kill("3");
  net.routes[3] = "copy";
  net.Run(2'000);
  CHECK(net.Talks("copy", "1"));
  CHECK(net.Talks("1", "copy"));
}

TEST_CASE(
    "a process that was killed and starts again at once is back when its old self is silent") {
  Net net({1, 2, 3});
  StartThree(net);
  net.Kill("3");
  net.Start("3", 3);
  net.Run(kSilenceMs + 200);
  CHECK(net.Talks("3", "1"));
  CHECK(net.Talks("1", "3"));
  CHECK(TroubleWith(net.at("1"), 3).empty());
}

TEST_CASE("a process that said good-bye may come back at once") {
  Net net({1, 2, 3});
  StartThree(net);
  net.at("3").peers->Leave();
  net.Run(50);
  net.Kill("3");
  net.Start("3", 3);
  net.Run(100);
  CHECK(net.Talks("3", "1"));
}

TEST_CASE("what an earlier session sent does not count any more") {
  Net net({1, 2, 3});
  StartThree(net);
  pb::RaftMessageBatch old;
  old.set_cluster_id(kCluster);
  old.set_from(3);
  old.set_from_session(12345);
  old.set_to_session(54321);
  CHECK_FALSE(net.at("1").peers->Accept(old, 10'000));
}

TEST_CASE("nodes of another cluster, with another list or at a wrong address are refused") {
  Net net({1, 2, 3});
  net.Start("1", 1);
  net.Start("2", 2);
  std::string expected;
  SECTION("cluster") {
    net.Start("3", 3, {.cluster = "another cluster!"});
    expected = "belongs to cluster";
  }
  SECTION("voters") {
    net.Start("3", 3, {.voters = {1, 2, 3, 4}});
    expected = "was configured with metadata nodes";
  }
  SECTION("address") {
    net.Start("3", 3);
    net.routes[3] = "2";
    net.routes[2] = "3";
    expected = "mixed up";
  }
  net.Run(5'000);
  CHECK(TroubleWith(net.at("1"), 3).find(expected) != std::string::npos);
  for (const char* name : {"1", "2", "3"}) {
    CHECK_FALSE(net.at(name).peers->formed());
    CHECK(net.at(name).peers->fatal().ok());
  }
}

TEST_CASE("fresh nodes with other root keys, or without, are told so and do not form") {
  const std::string third = GENERATE("b", "");
  Net net({1, 2, 3});
  net.Start("1", 1, {.root_keys = "a"});
  net.Start("2", 2, {.root_keys = "a"});
  net.Start("3", 3, {.root_keys = third});
  net.Run(5'000);
  for (const char* name : {"1", "2", "3"}) {
    INFO("node " << name);
    CHECK_FALSE(net.at(name).peers->formed());
    CHECK_THAT(TroubleWith(net.at(name), *name == '3' ? 1 : 3), Catch::Contains("root_key_file"));
  }
  net.Kill("3");
  net.Start("3", 3, {.root_keys = "a"});
  net.Run(5'000);
  for (const char* name : {"1", "2", "3"}) CHECK(net.at(name).peers->formed());
}

TEST_CASE("a formed cluster gets its first root key host by host, but nobody with another one") {
  Net net({1, 2, 3});
  StartThree(net);
  const auto restart = [&net](const char* name, const std::string& root_keys) {
    net.Kill(name);
    net.Run(2 * kSilenceMs);
    net.Start(name, static_cast<NodeId>(*name - '0'), {.root_keys = root_keys});
    net.Run(2'000);
  };
  restart("1", "a");
  CHECK(net.Talks("1", "2"));
  CHECK(net.Talks("2", "1"));
  restart("2", "b");
  CHECK_FALSE(net.Talks("1", "2"));
  CHECK_THAT(TroubleWith(net.at("1"), 2), Catch::Contains("root_key_file"));
  CHECK(net.Talks("2", "3"));
  restart("2", "ab");
  CHECK(net.Talks("1", "2"));
}

TEST_CASE("the root key is changed host by host, once all of them open what the new one encrypts") {
  Net net({1, 2});
  net.Start("1", 1, {.root_keys = "a"});
  net.Start("2", 2, {.root_keys = "a"});
  net.Run(2'000);
  const std::vector<std::pair<std::string, bool>> steps = {
      {"ba", false},  // too early: node 2 could not read it
      {"ab", true},
      {"ba", true},
      {"b", true}};
  for (const auto& [keys, talks] : steps) {
    for (const char* name : {"1", "2"}) {
      if (!talks && *name == '2') break;
      INFO("node " << name << " gets " << keys);
      net.Kill(name);
      net.Run(2 * kSilenceMs);
      net.Start(name, static_cast<NodeId>(*name - '0'), {.root_keys = keys});
      net.Run(2'000);
      CHECK(net.Talks("1", "2") == talks);
    }
  }
}

TEST_CASE("a node of another version is refused") {
  Net net({1, 2, 3});
  StartThree(net);
  pb::PeerHello hello;
  hello.set_protocol_version(kPeerProtocolVersion + 1);
  hello.set_cluster_id(kCluster);
  hello.set_node_id(3);
  hello.set_to(1);
  const pb::PeerWelcome welcome = net.at("1").peers->OnHello(hello, 5'000);
  CHECK(welcome.refusal() == pb::PeerWelcome::OTHER_VERSION);
  CHECK(welcome.text().find("version") != std::string::npos);
}

// What a fresh node 1 of {1, 2, 3} would believe, from a cluster that has formed.
pb::PeerHello FormedHello(const Process& to) {
  pb::PeerHello hello;
  hello.set_protocol_version(kPeerProtocolVersion);
  hello.set_cluster_id(kCluster);
  hello.set_node_id(2);
  hello.set_to(1);
  hello.set_incarnation(std::string(kIncarnationBytes, 'b'));
  hello.set_session(77);
  hello.set_formed(true);
  for (const NodeId voter : {1, 2, 3}) hello.add_first_voters(voter);
  for (const NodeId node : {1, 2, 3}) {
    pb::ReplicaMember* member = hello.add_members();
    member->set_node_id(node);
    member->set_incarnation(node == 1 ? to.peers->identity().incarnation()
                                      : std::string(kIncarnationBytes, "abc"[node - 1]));
  }
  return hello;
}

TEST_CASE("a hello that no node can have sent is refused, and nothing of it is kept") {
  Net net({1, 2, 3});
  pb::PeerHello hello = FormedHello(net.Start("1", 1));
  const auto nodes = GENERATE(values<std::vector<NodeId>>(
      {{}, {0, 1, 2}, {1, 2, 2}, {3, 2, 1}, std::vector<NodeId>(40, 1), {1, 2, 3}}));
  const bool sound_voters = nodes == std::vector<NodeId>{1, 2, 3};
  hello.clear_first_voters();
  for (const NodeId node : nodes) hello.add_first_voters(node);
  if (sound_voters) {
    SECTION("a member without an id") { hello.add_members()->set_incarnation("i"); }
    SECTION("an address of 2 KiB") {
      hello.mutable_members(2)->set_address(std::string(2048, 'x'));
    }
    SECTION("too many members") {
      for (NodeId node = 4; node < 5000; ++node) hello.add_members()->set_node_id(node);
    }
    SECTION("two incarnations of its own") {
      hello.mutable_members(1)->set_incarnation(std::string(kIncarnationBytes, 'z'));
    }
  }
  CHECK(net.at("1").peers->OnHello(hello, 5'000).refusal() == pb::PeerWelcome::OTHER_VERSION);
  CHECK_FALSE(net.at("1").peers->formed());
  CHECK(net.at("1").peers->fatal().ok());
  CHECK(net.at("1").peers->identity().members().empty());
}

TEST_CASE("the largest record that a hello may leave is read again") {
  Net net({1, 2, 3});
  pb::PeerHello hello = FormedHello(net.Start("1", 1));
  for (NodeId node = 4; node <= kMaxMembers + 1; ++node) {
    pb::ReplicaMember* member = hello.add_members();
    member->set_node_id(node);
    member->set_address(std::string(1000, 'x'));
  }
  REQUIRE(net.at("1").peers->OnHello(hello, 5'000).refusal() == pb::PeerWelcome::NONE);
  REQUIRE(net.at("1").peers->formed());
  net.Kill("1");
  net.Start("1", 1);
  CHECK(net.at("1").peers->formed());
  CHECK(net.at("1").peers->identity().members().size() == kMaxMembers);
}

TEST_CASE("before a cluster has formed only its first nodes come on record") {
  Net net({1, 2, 3});
  Process& fresh = net.Start("1", 1);
  pb::PeerHello hello = FormedHello(fresh);
  hello.set_formed(false);
  hello.set_node_id(9);
  hello.clear_members();
  pb::ReplicaMember* self = hello.add_members();
  self->set_node_id(9);
  self->set_incarnation(hello.incarnation());
  CHECK(fresh.peers->OnHello(hello, 5'000).refusal() == pb::PeerWelcome::NOT_A_MEMBER);
  CHECK(fresh.peers->identity().members().empty());
  hello.set_node_id(3);
  self->set_node_id(3);
  CHECK(fresh.peers->OnHello(hello, 5'000).refusal() == pb::PeerWelcome::NONE);
  CHECK(fresh.peers->identity().members().size() == 1);
}

TEST_CASE("a new node waits to be added, then takes part and knows everybody") {
  Net net({1, 2, 3});
  StartThree(net);
  net.Start("4", 4, {.voters = {1, 2, 3, 4}});
  net.Run(2'000);
  CHECK_FALSE(net.at("4").peers->formed());
  CHECK(net.at("4").peers->fatal().ok());
  CHECK(TroubleWith(net.at("4"), 1).find("add-replica") != std::string::npos);
  pb::ReplicaMember member;
  member.set_node_id(4);
  member.set_incarnation(net.at("4").peers->identity().incarnation());
  for (const char* name : {"1", "2", "3"}) REQUIRE(net.at(name).peers->Record({member}).ok());
  net.Run(1'000);
  REQUIRE(net.at("4").peers->formed());
  CHECK(net.at("4").peers->identity().first_voters() == std::vector<NodeId>{1, 2, 3});
  for (const char* name : {"1", "2", "3"}) {
    CHECK(net.Talks(name, "4"));
    CHECK(net.Talks("4", name));
  }
  SECTION("and is known when it comes back") {
    net.Kill("4");
    net.Run(1'000);
    net.Start("4", 4, {.voters = {1, 2, 3, 4}});
    net.Run(1'000);
    CHECK(net.Talks("4", "1"));
  }
  SECTION("and is told when it was removed") {
    member.set_removed(true);
    for (const char* name : {"1", "2", "3"}) REQUIRE(net.at(name).peers->Record({member}).ok());
    CHECK_FALSE(net.Talks("1", "4"));
    net.Run(2'000);
    CHECK(net.at("4").peers->fatal().message().find("was removed") != absl::string_view::npos);
  }
}

TEST_CASE("a peer that falls silent or starts anew is reported once") {
  Net net({1, 2, 3});
  StartThree(net);
  net.at("1").peers->TakeLost();
  CHECK(net.at("1").peers->Alive(3));
  SECTION("silent") { net.Kill("3"); }
  SECTION("anew") {
    net.Kill("3");
    net.Start("3", 3);
  }
  net.Run(2'000);
  CHECK(net.at("1").peers->TakeLost() == std::vector<NodeId>{3});
  net.Run(2'000);
  CHECK(net.at("1").peers->TakeLost().empty());
}

TEST_CASE("an identity that is damaged is refused, and one that was not written is made anew") {
  const TempDir dir;
  SeededRandom random(1);
  auto first = Identity::Open(dir.path(), 1, &random);
  REQUIRE(first.ok());
  const std::string incarnation = (*first)->incarnation();
  CHECK(incarnation.size() == kIncarnationBytes);
  pb::ReplicaMember member;
  member.set_node_id(2);
  member.set_incarnation("x");
  REQUIRE((*first)->Form({1, 2}, {member}).ok());
  auto again = Identity::Open(dir.path(), 1, &random);
  REQUIRE(again.ok());
  CHECK((*again)->incarnation() == incarnation);
  CHECK((*again)->formed());
  CHECK((*again)->Find(2)->incarnation() == "x");
  const std::string path = dir.path() + "/IDENTITY";
  const std::string whole = *ReadSmallFile(path);
  for (size_t at = 0; at < whole.size(); ++at) {
    std::string damaged = whole;
    damaged[at] ^= 1;
    std::ofstream(path, std::ios::binary) << damaged;
    CHECK(Identity::Open(dir.path(), 1, &random).status().code() == absl::StatusCode::kDataLoss);
    std::ofstream(path, std::ios::binary) << whole.substr(0, at);
    CHECK(Identity::Open(dir.path(), 1, &random).status().code() == absl::StatusCode::kDataLoss);
  }
}

// The process that made it is killed in each change of the disk, and the next one tells others who
// it is.
TEST_CASE("a node that told others who it is stays that after a loss of power") {
  bool stopped = true;
  for (int calls = 1; stopped; ++calls) {
    INFO("stopped in change " << calls);
    MemoryFileSystem files;
    SeededRandom random(static_cast<uint64_t>(calls));
    files.StopAfter(calls);
    (void)Identity::Open("/log", 1, &random, &files);
    stopped = files.stopped();
    files.RestartProcess();
    auto told = Identity::Open("/log", 1, &random, &files);
    REQUIRE(told.ok());
    files.Restart(MemoryFileSystem::Unsynced::kLost, 0);
    auto after = Identity::Open("/log", 1, &random, &files);
    REQUIRE(after.ok());
    CHECK((*after)->incarnation() == (*told)->incarnation());
  }
}

}  // namespace
}  // namespace openefs::replication::peers_testing
