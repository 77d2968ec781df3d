// Applies the chart's value `backups`, as `openefs backup set-store` and `attach` do on a host.
// Only the first pod does, because two would each initialize an empty store.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "cli/kubernetes/api_client.h"
#include "common/periodic_worker.h"

namespace openefs::cli {

class PodBackups {
 public:
  // `name` is that of the StatefulSet. Nothing is tried until `cluster_serves`.
  PodBackups(std::unique_ptr<KubernetesClient> api, std::string name,
             std::function<bool()> cluster_serves);

 private:
  void Round();

  // Constant.
  const std::unique_ptr<KubernetesClient> api_;
  const std::string name_;

  // The worker's.
  std::optional<std::string> tried_;  // the settings and keys
  std::string problem_;
  int64_t retry_ms_ = 0;                 // monotonic
  std::optional<std::string> recorded_;  // the problem that status shows

  PeriodicWorker worker_;  // last: it uses the rest
};

}  // namespace openefs::cli
