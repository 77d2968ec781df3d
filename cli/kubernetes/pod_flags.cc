#include "cli/kubernetes/pod_flags.h"

#include <CLI/CLI.hpp>

namespace openefs::cli {

void AddPodOptions(CLI::App& command, PodOptions* options) {
  command.add_option("--pod", options->pod, "Name of this pod and of its Service")->required();
  command.add_option("--disk", options->disks, "Name of a data disk below /disks; repeat for each")
      ->required();
  command.add_flag("--mirror", options->has_mirror,
                   "Mirror the metadata on a data disk; its container must mount them");
  command.add_flag("--ipv6", options->has_ipv6_service, "The pod's Service has an IPv6 address");
}

}  // namespace openefs::cli
