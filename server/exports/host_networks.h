// Adds the private networks in which a front-end serves to the cluster's client networks
// (metadata/client/client_networks.h). It removes none: a link that is down for a moment must not
// cut off the clients of other hosts.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "common/clock.h"
#include "common/interface_list.h"
#include "common/mutex.h"
#include "metadata/client/record_store.h"
#include "proto/efs.pb.h"

namespace openefs::nfs4 {

struct ServingPlace {
  std::string zone;
  std::vector<std::string> listen;  // numeric addresses
  std::string floating_interface;   // empty: none
};

// Those of the interfaces at which it serves, widest first. A front-end that listens on all
// addresses and names no interface serves at all of them. Pure.
std::vector<std::string> PrivateNetworksOf(const ServingPlace& place,
                                           const std::vector<InterfaceAddress>& addresses,
                                           const pb::EfsNetwork& network);

class HostNetworkReporter {
 public:
  // `client` and `clock` outlive it.
  HostNetworkReporter(ServingPlace place, metadata::MetadataClient* client, const Clock* clock,
                      std::shared_ptr<StopSignal> stop);

  // What RecordWatcher's callback hears. Blocks while there is something to add. One thread.
  void Take(const std::vector<metadata::Record>& news);

  // Those of all hosts, with its own even before the record has them. Any thread.
  pb::HostNetworks networks() const ABSL_LOCKS_EXCLUDED(mu_);

 private:
  absl::Status Report() ABSL_LOCKS_EXCLUDED(mu_);

  const ServingPlace place_;
  const Clock* const clock_;
  metadata::RecordStore store_;

  metadata::Record reported_;
  pb::EfsNetwork network_;
  pb::EfsSettings settings_;
  int64_t next_look_ms_ = 0;
  bool has_failed_ = false;

  mutable Mutex mu_;
  pb::HostNetworks networks_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::nfs4
