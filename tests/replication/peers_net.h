// Peers of several metadata nodes on a simulated network, with a simulated clock.
#pragma once

#include <catch2/catch.hpp>
#include <deque>
#include <filesystem>
#include <fstream>

#include "common/crypto/root_key_proof.h"
#include "common/files.h"
#include "replication/node/peers/peers.h"
#include "tests/common/temp_dir.h"
#include "tests/disk/memory_file_system.h"

namespace openefs::replication::peers_testing {

inline constexpr int64_t kSilenceMs = 500;
inline const std::string kCluster = "0123456789abcdef";

// A process of a metadata node as far as its peers see it.
struct Process {
  std::unique_ptr<Transport> transport;
  std::unique_ptr<Peers> peers;
  std::vector<uint32_t> heard;  // from whom a message got through
  bool running = true;
};

// Carries everything at once, or nothing where cut. Addresses are names of processes.
class Net {
 public:
  explicit Net(std::vector<NodeId> voters) : voters_(std::move(voters)) {}

  struct Setup {
    std::string cluster = kCluster;
    std::vector<NodeId> voters;  // empty: those of the net
    std::string directory;       // empty: that of the node
    std::string root_keys;       // a letter for each; the first encrypts; empty: none
    std::vector<pb::ReplicaMember> configured;
  };
  Process& Start(const std::string& name, NodeId node) { return Start(name, node, Setup()); }
  Process& Start(const std::string& name, NodeId node, Setup setup);
  // As kill -9 does: no good-bye.
  void Kill(const std::string& name) { processes_.erase(name); }
  Process& at(const std::string& name) { return *processes_.at(name); }
  std::string Directory(const std::string& name) const { return dir_.path() + "/" + name; }

  // Who is reached as `node`, if it is not the process of that name.
  std::map<NodeId, std::string> routes;
  std::set<std::pair<std::string, std::string>> cuts;  // from, to

  void Run(int64_t ms) {
    for (const int64_t end = now_ms_ + ms; now_ms_ < end; now_ms_ += 50) {
      for (auto& [name, process] : processes_)
        process->peers->Tick(now_ms_, [](NodeId) { return QuietVouch(); });
      Settle();
    }
  }
  // Whether a message gets through from one to the other.
  bool Talks(const std::string& from, const std::string& to) {
    const size_t before = at(to).heard.size();
    pb::RaftMessageBatch batch;
    batch.add_messages()->set_group(7);
    at(from).peers->Send(at(to).peers->identity().node_id(), std::move(batch));
    Settle();
    return at(to).heard.size() > before;
  }

 private:
  friend class End;
  Process* Reach(const std::string& from, NodeId to) {
    const auto route = routes.find(to);
    const std::string name = route == routes.end() ? std::to_string(to) : route->second;
    const auto found = processes_.find(name);
    const bool there = found != processes_.end() && !cuts.contains({from, name});
    return there ? found->second.get() : nullptr;
  }
  void Settle() {
    while (!events_.empty()) {
      auto event = std::move(events_.front());
      events_.pop_front();
      event();
    }
  }

  const TempDir dir_;
  const std::vector<NodeId> voters_;
  int64_t now_ms_ = 1'000;
  std::map<std::string, std::unique_ptr<Process>> processes_;
  std::deque<std::function<void()>> events_;
  SeededRandom random_{42};
};

class End final : public Transport {
 public:
  End(Net* net, std::string name) : net_(net), name_(std::move(name)) {}
  void Send(NodeId to, pb::RaftMessageBatch batch) override {
    net_->events_.push_back([net = net_, name = name_, to, batch] {
      Process* process = net->Reach(name, to);
      if (process == nullptr || !process->peers->Accept(batch, net->now_ms_)) return;
      if (batch.messages_size() > 0) process->heard.push_back(batch.from());
    });
  }
  void Hello(NodeId to, pb::PeerHello hello, HelloCallback done) override {
    Process* process = net_->Reach(name_, to);
    if (process == nullptr) return done(absl::UnavailableError(""));
    done(process->peers->OnHello(hello, net_->now_ms_));
  }
  void Snapshot(NodeId, pb::SnapshotRequest, BufferList, SnapshotCallback done) override {
    done(absl::UnavailableError(""));
  }
  void LearnAddress(NodeId, const std::string&, bool) override {}
  void SetReceiver(Receiver) override {}

 private:
  Net* const net_;
  const std::string name_;
};

inline Process& Net::Start(const std::string& name, NodeId node, Setup setup) {
  const std::string directory =
      Directory(setup.directory.empty() ? std::to_string(node) : setup.directory);
  std::filesystem::create_directories(directory);
  auto process = std::make_unique<Process>();
  process->transport = std::make_unique<End>(this, name);
  Peers::Options options;
  options.cluster_id = setup.cluster;
  options.first_voters = setup.voters.empty() ? voters_ : setup.voters;
  options.silence_ms = kSilenceMs;
  options.configured = setup.configured;
  for (const pb::ReplicaMember& member : setup.configured) {
    if (member.node_id() == node) options.address = member.address();
  }
  if (!setup.root_keys.empty()) {
    std::vector<std::string> keys;
    for (const char letter : setup.root_keys) keys.emplace_back(SealingKey::kBytes, letter);
    const std::string first = keys.front();
    keys.erase(keys.begin());
    options.root_key = std::make_shared<const SealingKey>(first, keys);
    options.root_key_proofs = [key = options.root_key] { return ProveRootKey(*key); };
  }
  auto identity = Identity::Open(directory, node, &random_);
  REQUIRE(identity.ok());
  process->peers = std::make_unique<Peers>(
      options, *std::move(identity), process->transport.get(),
      [this, name](NodeId from, absl::StatusOr<pb::PeerWelcome> welcome) {
        events_.push_back([this, name, from, welcome = std::move(welcome)] {
          const auto found = processes_.find(name);
          if (found != processes_.end()) found->second->peers->OnWelcome(from, welcome, now_ms_);
        });
      },
      &random_);
  return *(processes_[name] = std::move(process));
}

}  // namespace openefs::replication::peers_testing
