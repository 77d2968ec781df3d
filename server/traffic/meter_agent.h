// Brings what the flows have counted, and which files they have read, into the replicated state. A
// change of leaders loses nothing of it; a front-end that is killed loses its last four seconds.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <vector>
#include "common/periodic_worker.h"
#include "metadata/client/metadata_client.h"
#include "server/traffic/flow_table.h"
#include "server/traffic/group_calls.h"

namespace openefs::traffic {

class MeterAgent {
 public:
  // What the pointers name outlives the agent.
  MeterAgent(uint64_t front_end, FlowTable* flows, metadata::MetadataClient* client);
  ~MeterAgent();  // tells what is left, for half a second at most

 private:
  void Run(uint64_t round);
  using Flows = std::vector<std::shared_ptr<Flow>>;
  std::map<GroupId, Flows> FlowsByGroup() const;
  void Gather(GroupId group, const Flows& flows, uint64_t round);
  void GatherReports(GroupId group, const Flows& flows, bool with_idle);
  void GatherReads(GroupId group, const Flows& flows);
  void SendAll();
  void SendNext(GroupId group);

  const uint64_t front_end_;
  FlowTable* const flows_;
  metadata::MetadataClient* const client_;

  // What waits for one group. Neither reports nor notes are gathered before the last gathering of
  // their kind is sent: the flows go on adding up. Reports go first, because there may be a note
  // for each of a thousand shards.
  struct Unsent {
    std::deque<pb::Operation> reports;
    uint64_t reported_round = 0;
    std::deque<pb::Operation> notes;
    // Up to the end of the last gathering. The rest is from other groups' flows, for its shards.
    size_t own_notes = 0;
  };

  // Of the thread.
  uint64_t sequence_ = 0;
  std::map<GroupId, Unsent> unsent_;
  GroupCalls calls_{client_};
  PeriodicWorker worker_;  // last: it uses the rest
};

}  // namespace openefs::traffic
