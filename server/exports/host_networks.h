// Adds the private networks in which a front-end serves to the cluster's client networks
// (metadata/client/client_networks.h). It removes none: a link that is down for a moment must not
// cut off the clients of other hosts.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "common/clock.h"
#include "common/interface_list.h"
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

// One thread.
class HostNetworkReporter {
 public:
  // `client` and `clock` outlive it.
  HostNetworkReporter(ServingPlace place, metadata::MetadataClient* client, const Clock* clock,
                      std::shared_ptr<StopSignal> stop);

  // What RecordWatcher's callback hears. Blocks while there is something to add.
  void Take(const std::vector<metadata::Record>& news);

 private:
  void Report();

  const ServingPlace place_;
  const Clock* const clock_;
  metadata::RecordStore store_;

  metadata::Record reported_;
  pb::EfsNetwork network_;
  pb::EfsSettings settings_;
  int64_t next_look_ms_ = 0;
};

}  // namespace openefs::nfs4
