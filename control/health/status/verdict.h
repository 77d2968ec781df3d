// The one verdict on a cluster that the command line, the console and the alerts share.
// docs/operators/monitoring.md defines the levels.
#pragma once

#include <string>
#include <vector>

#include "control/health/status/observation.h"

namespace openefs::control {

// Both are ordered from best to worst, and metrics export their numbers.
enum class Health { kHealthy, kDegraded, kUnavailable };
enum class DataSafety { kSafe, kUnknown, kAtRisk, kUnreadable };
const char* HealthName(Health health);
const char* DataSafetyName(DataSafety safety);

struct Remedy {
  // What it provides, if the Helm chart has another way to that.
  enum class Need { kOther, kDataSpace, kMetadataSpace, kBackupStore, kOldStoreRemoved };

  std::string command;  // empty: another finding names the cause, or nothing has to be done
  std::string hint;     // where or when to run it
  Need need = Need::kOther;
};

struct HealthFinding {
  Health health = Health::kHealthy;  // kHealthy: only advice
  DataSafety data = DataSafety::kSafe;
  std::string text;
  Remedy remedy = {};
  std::string topic = {};  // stays while the text changes: "datanode/2", "backups/failed"; or empty
};

struct ClusterVerdict {
  Health health = Health::kHealthy;
  DataSafety data = DataSafety::kSafe;
  std::string data_reason;
  Remedy next;                          // never empty unless the cluster is healthy
  std::vector<HealthFinding> findings;  // worst first
};

// Pure. What was not observed never counts as healthy or safe.
ClusterVerdict JudgeCluster(const Observation& seen);

}  // namespace openefs::control
