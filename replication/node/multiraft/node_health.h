// NodeHealth keeps leadership away from a node whose disk is sick. Nodes exchange their disk
// latencies with every sign of life, and each node judges its own disk against the others.
//
// It only starts ordinary leadership transfers and drops messages, so Raft's safety does not depend
// on its verdicts. It has no clock or thread, and runs in a turn of the loop.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/status.h"
#include "common/disk/sick_disk_detector.h"
#include "common/metrics/metrics.h"
#include "replication/node/group/group.h"

namespace openefs::replication {

class NodeHealth {
 public:
  NodeHealth(NodeId self, int64_t election_timeout_ms);

  // With every tick.
  void Observe(int64_t latency_ms, int64_t now_ms);
  void OnSignOfLife(const pb::RaftMessageBatch& sign);
  // The fields that this node's signs of life carry.
  pb::RaftMessageBatch Report() const;

  bool sick() const { return detector_.sick(); }
  bool IsPeerSick(NodeId node) const { return peers_.contains(node) && peers_.at(node).sick; }
  std::string Describe() const { return detector_.Describe(); }

  // With every tick of a sick node: transfers leadership if the others can do without this node.
  void MaybeHandOver(Group& group);
  // Whether to drop a message that would help this sick node to become leader.
  bool Ignores(const pb::RaftMessage& message);
  // Refuses a transfer to a sick node, and picks a healthy target if the request names none.
  absl::Status SteerTransfer(const Group& group, MemberRequest* request) const;

 private:
  struct PeerDisk {
    int64_t latency_ms = 0;
    bool sick = false;
    int64_t heard_ms = 0;
  };
  struct Candidacy {
    int64_t first_ms = 0;
    int64_t last_ms = 0;
  };

  bool IsFit(const Group& group, NodeId node) const;
  NodeId FindSuccessor(const Group& group) const;  // 0: none

  const NodeId self_;
  const int64_t election_timeout_ms_;
  metrics::Gauge& sick_metric_;
  metrics::Gauge& latency_metric_;
  SickDiskDetector detector_;
  int64_t now_ms_ = 0;
  int64_t latency_ms_ = 0;
  std::map<NodeId, PeerDisk> peers_;  // those that were heard lately
  std::map<GroupId, int64_t> next_transfer_ms_;
  std::map<GroupId, Candidacy> candidacies_;
};

}  // namespace openefs::replication
