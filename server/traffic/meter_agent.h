// Brings what the flows have counted, and which files they have read, into the replicated state. A
// change of leaders loses nothing of it; a front-end that is killed loses its last four seconds.
#pragma once

#include <deque>
#include <memory>
#include <thread>
#include "common/stop_signal.h"
#include "metadata/client/metadata_client.h"
#include "server/traffic/flow_table.h"

namespace openefs::traffic {

class MeterAgent {
 public:
  // What the pointers name outlives the agent.
  MeterAgent(uint64_t front_end, FlowTable* flows, metadata::MetadataClient* client);
  ~MeterAgent();  // tells what is left, for half a second at most

 private:
  void Run();
  void GatherReports(bool with_idle);
  void GatherReads();
  // False: some operations are still unsent.
  bool Send(const std::shared_ptr<StopSignal>& signal);

  const uint64_t front_end_;
  FlowTable* const flows_;
  metadata::MetadataClient* const client_;
  const std::shared_ptr<StopSignal> signal_ = std::make_shared<StopSignal>();

  // Of the thread. Nothing is gathered while something is unsent: the flows go on adding up.
  uint64_t sequence_ = 0;
  std::deque<pb::Operation> unsent_;
  std::thread thread_;  // last: it uses the rest
};

}  // namespace openefs::traffic
