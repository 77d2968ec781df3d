// Finds the nodes that run but that several zones cannot reach, and keeps clients away from them.
//
//   a caller loses a connection -> it asks the metadata nodes for a relay -> they probe the target
//     one of them reaches it:   calls are relayed (relay_service.h)
//     two zones do not:         a data node is set DOWN, a metadata node gives up leadership
//
// Metadata nodes exchange the results of their probes on connections of their own. Those carry
// nothing large, so they do not stall, and either direction is enough. Verdicts only cause ordinary
// proposals and leadership transfers, so no safety rule depends on them.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "common/calls/channel.h"
#include "common/clock.h"
#include "common/mutex.h"
#include "common/periodic_worker.h"
#include "metadata/service/link_reports.h"
#include "metadata/service/metadata_service.h"
#include "metadata/service/relay_service.h"

namespace openefs::metadata {

// The most up-to-date voter among those that report a leader as cut off and are not cut off
// themselves. 0: there is none, as in a group that lies within one zone.
NodeId FindReachableSuccessor(const replication::GroupStatus& group, const CutOffNodes& cut_off);

// Any thread. `service`, `relay` and `clock` must outlive Stop.
class LinkMonitor {
 public:
  LinkMonitor(NodeId self, std::shared_ptr<const calls::Security> security,
              MetadataService* service, RelayService* relay, const Clock* clock)
      : self_(self),
        security_(std::move(security)),
        service_(service),
        relay_(relay),
        clock_(clock) {}
  ~LinkMonitor() { Stop(); }

  // Registers kLinkReport.
  void Serve(calls::Server* server);
  void Start();
  void Stop();

  // Data nodes are listed whether they are dead or alive.
  CutOffNodes cut_off() const;
  // Refuses to make a node leader that this node and another zone cannot reach.
  absl::Status CheckTransfer(NodeId to) const;

 private:
  struct Peer {
    std::string address;
    std::shared_ptr<calls::Channel> channel;
  };

  void RunRound();
  void FollowMembers(const MetadataStatus& status);
  void Exchange();
  calls::Message OwnReport() const;
  // `sender` 0: any member.
  absl::Status NoteReport(const calls::Message& message, NodeId sender);
  void HandOver(const MetadataStatus& status, const CutOffNodes& cut_off);

  // Constant.
  const NodeId self_;
  const std::shared_ptr<const calls::Security> security_;
  MetadataService* const service_;
  RelayService* const relay_;
  const Clock* const clock_;

  mutable Mutex mu_;
  std::map<NodeId, std::string> zones_ ABSL_GUARDED_BY(mu_);  // of all members
  LinkFaults own_faults_ ABSL_GUARDED_BY(mu_);
  LinkReports reports_ ABSL_GUARDED_BY(mu_);
  CutOffNodes cut_off_ ABSL_GUARDED_BY(mu_);

  // The worker's thread only.
  std::map<NodeId, Peer> peers_;
  uint64_t rounds_ = 0;
  int64_t next_hand_over_ms_ = 0;

  PeriodicWorker worker_;
};

}  // namespace openefs::metadata
