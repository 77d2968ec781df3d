// Applies the chart's values that are settings of the running cluster, as an operator's commands do
// on a host. Only the first pod does, because two would each initialize an empty store.
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "common/periodic_worker.h"
#include "host/connection/cluster_connection.h"
#include "host/connection/remarks.h"
#include "host/kubernetes/api_client.h"
#include "host/stores/store_options.h"

namespace openefs {

// A top-level value. The ConfigMap of the settings has it as NAME.json.
struct ChartValue {
  const char* name;
  std::vector<const char*> key_files;  // where its Secrets are mounted
  // Runs when the pod starts, when the value or a key changes, and again while it fails.
  absl::Status (*apply)(const ClusterLocation& cluster, const boost::json::value& value,
                        Remarks& remarks);
};

// The members that say how to reach an S3 server, which are the same in each value. Without a URL.
BackupStoreOptions S3OptionsInValue(const char* name, const boost::json::value& value,
                                    const char* credentials_file);

class PodValues {
 public:
  // `name` is that of the StatefulSet. Nothing is tried until `cluster_serves`.
  PodValues(std::unique_ptr<KubernetesClient> api, std::string name,
            const std::vector<ChartValue>& values, std::function<bool()> cluster_serves,
            Remarks* remarks);

 private:
  struct Attempt {
    ChartValue value;
    std::optional<std::string> inputs = {};  // the value and its keys
    std::string problem = {};                // one line
    int64_t retry_ms = 0;                    // monotonic
  };

  void Round();
  void RepeatIfDue(Attempt& attempt);

  // Constant.
  const std::unique_ptr<KubernetesClient> api_;
  const std::string name_;
  Remarks* const remarks_;

  // The worker's.
  std::vector<Attempt> attempts_;        // the last of each value
  std::optional<std::string> recorded_;  // the problems that status shows

  PeriodicWorker worker_;  // last: it uses the rest
};

}  // namespace openefs
