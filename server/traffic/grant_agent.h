// Tells the leaders every 100 ms what the flows that are at work want, and gives them what they
// grant. Without an answer they keep what they have. Rates come from the group of the file system,
// which has its credits. It also drives the scheduler's Tick.
#pragma once

#include <map>
#include <memory>
#include <thread>
#include <vector>
#include "common/stop_signal.h"
#include "metadata/client/metadata_client.h"
#include "server/traffic/flow_table.h"
#include "server/traffic/group_calls.h"

namespace openefs::traffic {

class GrantAgent {
 public:
  // What the pointers name outlives the agent.
  GrantAgent(uint64_t front_end, FlowTable* flows, metadata::MetadataClient* client,
             const Clock* clock);
  ~GrantAgent();  // stops

 private:
  struct Question {
    pb::ShareThroughput share;
    std::vector<std::shared_ptr<Flow>> flows;  // one for each demand
  };

  void Run();
  std::map<GroupId, std::vector<Question>> Gather();
  void Ask(GroupId group, Question question, int64_t elapsed_ms);

  const uint64_t front_end_;
  FlowTable* const flows_;
  metadata::MetadataClient* const client_;
  const Clock* const clock_;
  const std::shared_ptr<StopSignal> signal_ = std::make_shared<StopSignal>();
  GroupCalls calls_{client_};
  std::thread thread_;  // last: it uses the rest
};

}  // namespace openefs::traffic
