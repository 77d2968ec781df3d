// The other zones whose mount target addresses a front-end can take over. Addresses move by ARP or
// Neighbor Discovery, so the zone's subnet must lie in a network that the front-end's interface is
// directly attached to. Of a zone with two ranges, that of IPv4 decides.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "common/clock.h"
#include "common/mutex.h"
#include "metadata/client/record_store.h"
#include "proto/efs.pb.h"

namespace openefs::nfs4 {

// The first few networks of `interface`, as CIDR blocks.
std::vector<std::string> NetworksOf(const std::string& interface);

// Whether all mount target addresses of `cidr` lie in one network of `interface`.
bool IsOnLink(const std::string& interface, const std::string& cidr);

class StandbyZones {
 public:
  // `clock` outlives it.
  StandbyZones(std::string own_zone, std::string interface, const Clock* clock)
      : own_zone_(std::move(own_zone)), interface_(std::move(interface)), clock_(clock) {}

  // Changed records, possibly none. Called about once a second, on one thread.
  void Update(const std::vector<metadata::Record>& changed);

  // Thread-safe.
  std::vector<std::string> zones() const;
  std::vector<std::string> networks() const;

 private:
  const std::string own_zone_;
  const std::string interface_;
  const Clock* const clock_;

  // The updating thread only.
  pb::EfsNetwork network_;
  int64_t next_check_ms_ = 0;
  std::map<std::string, bool> logged_;  // by zone: whether it was on-link

  mutable Mutex mu_;
  std::vector<std::string> zones_ ABSL_GUARDED_BY(mu_);
  std::vector<std::string> networks_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::nfs4
