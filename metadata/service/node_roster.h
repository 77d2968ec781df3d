// What the system group's leader knows of data nodes, front-ends and control nodes. It is in memory
// only, and every term begins without it.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "common/ids.h"
#include "metadata/kv/transaction.h"
#include "metadata/service/front_end_table.h"
#include "metadata/service/node_monitor.h"
#include "metadata/service/space_table.h"
#include "proto/metadata.pb.h"

namespace openefs::metadata {

// `state` is the system group's, and `rules` its feature version. Times are a monotonic clock's
// milliseconds. Any thread.
class NodeRoster {
 public:
  NodeRoster(NodeId self, int64_t data_node_timeout_ms)
      : self_(self), data_nodes_(data_node_timeout_ms) {}

  // A term begins.
  void Reset(int64_t now_ms);

  // An error is for the sender to act on. FS_NOENT and FS_NOT_SAME (other store, other address,
  // full or no longer) mean "register", and FS_STALE that it was removed for good.
  pb::FsError HearDataNode(const Transaction& state, const pb::DataNodeHeartbeat& heartbeat,
                           int64_t now_ms);
  // FRONT_END_HEARTBEAT or LIST_FRONT_ENDS.
  pb::OperationResult AnswerAboutFrontEnds(const pb::Operation& operation, uint32_t rules,
                                           int64_t now_ms);
  void HearControlNode(const pb::AcquireJobLease& request, int64_t now_ms) {
    front_ends_.NoteControlNode(now_ms, request.known_rules());
  }

  // The leader's periodic work. Returns the changes of data nodes' status that it must propose.
  std::vector<pb::Operation> Tend(const Transaction& state, uint32_t rules, int64_t now_ms);
  // `leads`: otherwise what the roster knows is out of date.
  void PublishMetrics(bool leads);

  // As NodeMonitor's.
  void NoteCutOffDataNodes(const std::set<NodeId>& nodes) { data_nodes_.NoteCutOff(nodes); }
  std::set<NodeId> CutOffDataNodes() { return data_nodes_.CutOffNodes(); }
  std::map<NodeId, std::string> SickDataDisks() { return data_nodes_.SickDisks(); }

 private:
  const NodeId self_;
  NodeMonitor data_nodes_;
  FrontEndTable front_ends_;
  SpaceTable usable_space_;
};

}  // namespace openefs::metadata
