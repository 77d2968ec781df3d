// Brings what the flows have counted, and which files they have read, into the replicated state. A
// change of leaders loses nothing of it; a front-end that is killed loses its last four seconds.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <thread>
#include <vector>
#include "common/stop_signal.h"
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
  void Run();
  using Flows = std::vector<std::shared_ptr<Flow>>;
  std::map<GroupId, Flows> FlowsByGroup() const;
  void GatherReports(GroupId group, const Flows& flows, bool with_idle);
  void GatherReads(GroupId group, const Flows& flows);
  void SendAll();
  void SendNext(GroupId group);

  const uint64_t front_end_;
  FlowTable* const flows_;
  metadata::MetadataClient* const client_;
  const std::shared_ptr<StopSignal> signal_ = std::make_shared<StopSignal>();

  // Of the thread. Nothing is gathered for a group before the last gathering is sent: its flows go
  // on adding up. Notes that other groups' flows have queued for its shards since then do not
  // count.
  uint64_t sequence_ = 0;
  std::map<GroupId, std::deque<pb::Operation>> unsent_;
  std::map<GroupId, size_t> ahead_;  // in `unsent_`, up to the end of the last gathering
  std::map<GroupId, uint64_t> gathered_round_;
  GroupCalls calls_{client_};
  std::thread thread_;  // last: it uses the rest
};

}  // namespace openefs::traffic
