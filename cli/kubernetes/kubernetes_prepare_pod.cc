// `openefs kubernetes prepare-pod`: the init container of the chart's pods.
#include <CLI/CLI.hpp>
#include <memory>

#include "cli/input/command.h"
#include "cli/kubernetes/pod_flags.h"
#include "cli/output/report.h"
#include "cli/output/terminal.h"
#include "host/kubernetes/pod_preparation.h"
#include "host/roles/shutdown.h"

namespace openefs::cli {

void AddKubernetesPreparePodCommand(CLI::App& kubernetes, int* exit_code) {
  auto options = std::make_shared<PodOptions>();
  CLI::App* prepare = kubernetes.add_subcommand(
      "prepare-pod", "Found or join the cluster if the pod's volume is empty; configure its roles");
  AddPodOptions(*prepare, options.get());
  auto node = std::make_shared<std::string>();
  prepare->add_option("--node", *node, "Name of the node, for a pod on block volumes");
  prepare->callback([options, node, exit_code] {
    BlockShutdownSignals();
    const absl::Status status = PreparePod(*options, *node, Terminal());
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
