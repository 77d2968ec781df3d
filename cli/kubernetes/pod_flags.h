// The flags that describe a pod of the Helm chart.
#pragma once

#include "host/kubernetes/pod_roles.h"

namespace CLI {
class App;
}  // namespace CLI

namespace openefs::cli {

void AddPodOptions(CLI::App& command, PodOptions* options);

}  // namespace openefs::cli
