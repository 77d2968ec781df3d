// The DNS names of file systems, and the mount target that each client gets for them.
//
//   fs-ID.efs.REGION.SUFFIX        a live mount target, preferably in the client's zone
//   ZONE.fs-ID.efs.REGION.SUFFIX   the mount target in the zone of that name or id
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "common/mutex.h"
#include "metadata/client/record_store.h"
#include "proto/efs.pb.h"
#include "server/dns/message.h"
#include "server/dns/options.h"

namespace openefs::dns {

// Thread-safe.
class NameTable {
 public:
  // `suffix` is served in addition to amazonaws.com, and may be empty.
  NameTable(std::string own_zone, const std::string& suffix, std::vector<ClientNetwork> networks);

  // Records that were added, changed or deleted.
  void Update(const std::vector<metadata::Record>& changed);
  // The zones that have a front-end. An empty set changes nothing.
  void SetLiveZones(std::set<std::string> zones);

  // A Resolver.
  Resolution Resolve(const std::string& name, const std::string& client) const;

 private:
  using Targets = std::map<std::string, pb::EfsMountTarget>;  // by record key

  void UpdateTarget(const metadata::Record& record) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  std::string ZoneOf(const std::string& client) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // These return null if there is no such mount target.
  const pb::EfsMountTarget* Lookup(const std::string& labels, const std::string& client) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  const pb::EfsMountTarget* Nearest(const Targets& targets, const std::string& client) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  const pb::EfsMountTarget* InZone(const Targets& targets, std::string zone) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  // Constant.
  const std::string own_zone_;
  const std::vector<ClientNetwork> networks_;
  std::vector<std::string> suffixes_ = {"amazonaws.com"};

  mutable Mutex mu_;
  pb::EfsNetwork network_ ABSL_GUARDED_BY(mu_);
  std::map<std::string, Targets> targets_ ABSL_GUARDED_BY(mu_);           // by file system
  std::map<std::string, std::string> file_systems_ ABSL_GUARDED_BY(mu_);  // by record key
  std::set<std::string> live_zones_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::dns
