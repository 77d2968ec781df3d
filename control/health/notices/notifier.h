// Watches the cluster, and sends a notice when a trouble begins or ends. Every control node runs
// one. The holder of a job lease sends, and the system group keeps what was told. Without a quorum,
// the first control node whose API answers sends, and stores its ledgers when the quorum is back.
// A notice can therefore arrive twice, if a sender dies or control nodes cannot reach each other.
#pragma once

#include <cstdint>
#include <string>

#include "common/crypto/root_key.h"
#include "common/periodic_worker.h"
#include "control/core/scheduler/job_lease.h"
#include "control/health/notices/troubles.h"
#include "control/health/status/observer.h"
#include "metadata/client/record_store.h"
#include "proto/notices.pb.h"

namespace openefs::control {

struct NotifierOptions {
  RootKeyPtr root_key;
  std::string api_address = {};  // host:port at which other control nodes reach this one; or empty
  std::string cache_file = {};   // empty: after a restart it sends nothing until there is a quorum
};

class Notifier {
 public:
  // `client` outlives it.
  Notifier(metadata::MetadataClient* client, MetadataNodes metadata,
           ClusterObserver::Connect connect, NotifierOptions options);
  ~Notifier() { worker_.Stop(); }

 private:
  void Watch();
  absl::Status Synchronize();
  absl::StatusOr<bool> HoldLease();
  bool IsFirstLiveSender() const;
  void Deliver(const pb::NoticeSettings& settings, const std::string& channel,
               const Troubles& untold);
  void WriteCacheFile();

  const NotifierOptions options_;
  PeriodicWorker worker_;  // first, because the others use its signal

  // The worker's thread only.
  metadata::RecordStore records_;
  ClusterObserver observer_;
  JobLease lease_;
  int64_t yields_until_ms_ = 0;
  pb::NoticeCache cache_;
  pb::NoticeCache written_;  // as in the file
  TroubleSurvey last_survey_;
};

}  // namespace openefs::control
