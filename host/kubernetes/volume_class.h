// The StorageClass of the pods' claims. It is a copy of the operator's, but retains volumes whose
// claims are deleted, and creates a pod's two volumes where that pod is scheduled.
#pragma once

#include <boost/json/value.hpp>
#include <string>

#include "absl/status/statusor.h"
#include "host/kubernetes/api_client.h"

namespace openefs {

// `name` is that of the StatefulSet.
std::string VolumeClassName(const KubernetesClient& api, const std::string& name);

// The copy of `source`. FAILED_PRECONDITION: that class cannot hold the data, or the release
// `has_volumes` of another.
absl::StatusOr<boost::json::object> PlanVolumeClass(KubernetesClient& api, const std::string& name,
                                                    const std::string& source, bool has_volumes);

absl::Status ProvideVolumeClass(KubernetesClient& api, const boost::json::object& planned);

}  // namespace openefs
