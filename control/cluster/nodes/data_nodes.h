// Calls to many data nodes beside each other. One that does not answer holds up what is its own,
// and is left alone for a while.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "control/core/scheduler/job.h"
#include "proto/datastore.pb.h"

namespace openefs::control {

using FragmentsByNode = std::map<NodeId, std::vector<FragmentId>>;

// Callers of the result get the same client for a node, for as long as any of them keeps it. So the
// jobs of a control node need one connection to each data node, and not one for each job.
ConnectDataNode ShareConnections(ConnectDataNode connect);

// One thread.
class DataNodes {
 public:
  // Fragments in one call: a data node takes no more.
  static constexpr size_t kMaxFragments = 4'096;

  struct Page {
    std::vector<pb::ListFragmentsResponse::Entry> entries;  // in the order of their blobs
    bool end = false;                                       // there is nothing behind them
  };

  // One page of each node behind `after`. Nodes that are not up or do not answer are missing.
  std::map<NodeId, Page> List(JobContext& context, const std::set<NodeId>& nodes, BlobId after,
                              size_t limit = kMaxFragments);
  // The same with a limit for each node.
  std::map<NodeId, Page> ListEach(JobContext& context, const std::map<NodeId, size_t>& limits,
                                  BlobId after);

  // What they say of themselves; as List.
  std::map<NodeId, pb::DataNodeStatus> Status(JobContext& context, const std::set<NodeId>& nodes);

  // Returns the nodes that have forgotten all of theirs.
  std::set<NodeId> Delete(JobContext& context, const FragmentsByNode& fragments);

  // Has one forget fragments of a place that left it by `membership`. False: it has not, or not
  // all.
  bool Leave(JobContext& context, NodeId node, const std::vector<FragmentId>& ids,
             uint64_t membership);

  // Copies a fragment from one node to another. False: it is not there yet.
  bool Copy(JobContext& context, const FragmentId& id, uint32_t length, NodeId from, NodeId to);

  // Returns the nodes that have adopted all of theirs.
  using Adoptions = std::map<NodeId, std::vector<pb::AdoptPlacesRequest::Adoption>>;
  std::set<NodeId> Adopt(JobContext& context, const Adoptions& adoptions);

 private:
  using Client = std::shared_ptr<datastore::DataNodeClient>;
  template <typename Answer>
  struct Question {
    NodeId node;
    std::function<void(datastore::DataNodeClient&, std::function<void(Answer)>)> ask;
  };

  // Asks all at once. Answers that are errors or do not come are left out.
  template <typename Answer>
  std::vector<std::pair<NodeId, Answer>> AskAll(JobContext& context,
                                                const std::vector<Question<Answer>>& questions);
  // A channel to a removed or moved node would try to reconnect for ever.
  void DropOutdatedClients(const pb::ClusterMap& map);
  // Null: there is no use in asking it now.
  Client Connect(JobContext& context, NodeId node);
  // At least for `ms`, and longer each time in a row.
  void LeaveAlone(JobContext& context, NodeId node, int64_t ms, const absl::Status& why);

  // By node, address and store: what was connected to once is not connected to again.
  std::map<std::tuple<NodeId, std::string, std::string>, Client> clients_;
  struct Silence {
    int64_t until_ms = 0;  // monotonic
    int64_t length_ms = 0;
  };
  std::map<NodeId, Silence> silences_;  // of nodes that did not answer last, or refused
};

}  // namespace openefs::control
