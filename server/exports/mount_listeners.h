// Has a front-end listen on the addresses of mount targets, and says in their records that they are
// served, once this host or its balancer has them.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/clock.h"
#include "common/mutex.h"
#include "metadata/client/record_store.h"
#include "proto/efs.pb.h"
#include "server/rpc/server.h"

namespace openefs::nfs4 {

// One thread, where nothing else is said.
class MountListeners {
 public:
  // For mount targets of these zones. `behind_balancer`: that has the addresses which this host
  // does not have. All of the others outlive it.
  MountListeners(const std::vector<std::string>& zones, bool behind_balancer,
                 rpc::TcpServer* server, metadata::MetadataClient* client, const Clock* clock)
      : behind_balancer_(behind_balancer),
        server_(server),
        store_(client),
        clock_(clock),
        zones_(zones.begin(), zones.end()) {}

  // Records that are new, changed or gone, those of others among them. Called every second or so,
  // also with none: what could not be done is tried again.
  void Take(const std::vector<metadata::Record>& news);

  // From the next Take on, it also listens for this zone. Any thread.
  void AddZone(const std::string& zone) ABSL_LOCKS_EXCLUDED(mu_);

  // Those that are listened on, by zone. Any thread.
  std::map<std::string, std::vector<std::string>> Addresses() const ABSL_LOCKS_EXCLUDED(mu_);
  // Those of them that were never served yet, except in routed ranges: a router may answer probes
  // for the range that it leads here. Any thread.
  std::set<std::string> NewAddresses(const pb::EfsNetwork& network) const ABSL_LOCKS_EXCLUDED(mu_);

 private:
  enum class Outcome { kServed, kElsewhere, kAgain };  // the later, the sooner it is tried again
  struct Waiting {
    metadata::Record record;
    int64_t until_ms = 0;
  };

  void AdoptAddedZones(std::map<std::string, metadata::Record>* wanted) ABSL_LOCKS_EXCLUDED(mu_);
  void NoteFileSystem(const metadata::Record& record);
  void Leave(const std::string& key);
  bool NoteServed(const std::string& key, const pb::EfsMountTarget& target)
      ABSL_LOCKS_EXCLUDED(mu_);
  Outcome Serve(const metadata::Record& record);
  Outcome SayAvailable(const metadata::Record& record, pb::EfsMountTarget target,
                       const std::vector<std::string>& listening);

  // Constant.
  const bool behind_balancer_;
  rpc::TcpServer* const server_;
  metadata::RecordStore store_;
  const Clock* const clock_;

  std::set<std::string> zones_;
  // The mount targets of other zones, by zone and key.
  std::map<std::string, std::map<std::string, metadata::Record>> foreign_;

  std::set<std::string> unfinished_;  // keys of the file systems that cannot be served yet

  // By key of the mount target.
  std::map<std::string, Waiting> waiting_;  // not served, or its record does not say so yet
  mutable Mutex mu_;
  std::map<std::string, pb::EfsMountTarget> served_ ABSL_GUARDED_BY(mu_);
  std::set<std::string> added_zones_ ABSL_GUARDED_BY(mu_);
  int said_ = 0;  // records changed in this call of Take
};

}  // namespace openefs::nfs4
