// The claims `state` and `data` of each pod, for volumes that follow the pod to any node. A
// StatefulSet neither enlarges its claims nor adopts retained volumes, so that is done here.
#pragma once

#include <boost/json/value.hpp>
#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "host/connection/remarks.h"
#include "host/kubernetes/api_client.h"

namespace openefs {

struct BlockVolumeOptions {
  std::string storage_class;  // empty: the pods use their nodes' directories
  size_t pods = 1;
  std::string state_size;  // quantities of Kubernetes, such as 20Gi
  std::string data_size;
  bool keeps_larger = false;  // a claim that is larger than that is no error
  std::map<std::string, std::string> template_sizes = {};  // by name, as the chart will set them
};

// What a release has, by the names of the claims.
struct BlockVolumes {
  std::map<std::string, boost::json::value> claims;
  std::map<std::string, boost::json::value> retained;  // the newest volume of each deleted claim

  bool MayHoldData() const;
};

// `name` is that of the StatefulSet, here and below.
absl::StatusOr<BlockVolumes> FindBlockVolumes(KubernetesClient& api, const std::string& name);

// FAILED_PRECONDITION: there would be fewer pods, or a volume cannot get its new size.
absl::Status CheckBlockVolumes(const std::string& name, const BlockVolumeOptions& wanted,
                               const BlockVolumes& present, bool can_expand);

// Gives each pod claims of the wanted sizes. A deleted claim gets its retained volume again.
absl::Status ProvideBlockVolumes(KubernetesClient& api, const std::string& name,
                                 const BlockVolumeOptions& wanted, const BlockVolumes& present,
                                 Remarks& remarks);

// A lost claim returns with the size of its template, which cannot change. So a StatefulSet with
// other sizes is deleted without its pods. Helm creates it again, and it adopts them as they run.
absl::Status FreeClaimTemplates(KubernetesClient& api, const std::string& name,
                                const BlockVolumeOptions& wanted, Remarks& remarks);

// For a claim that the StatefulSet has made from its template. A larger one stays as it is.
absl::Status EnlargeClaim(KubernetesClient& api, const std::string& claim, const std::string& size,
                          Remarks& remarks);

}  // namespace openefs
