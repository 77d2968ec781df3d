// `openefs kubernetes agent`: runs beside the roles of a pod.
#include <CLI/CLI.hpp>
#include <memory>

#include "cli/input/command.h"
#include "cli/kubernetes/pod_flags.h"
#include "cli/output/report.h"
#include "cli/output/terminal.h"
#include "host/kubernetes/pod_agent.h"
#include "host/roles/shutdown.h"

namespace openefs::cli {

void AddKubernetesAgentCommand(CLI::App& kubernetes, int* exit_code) {
  auto options = std::make_shared<AgentOptions>();
  CLI::App* agent = kubernetes.add_subcommand(
      "agent", "Enrol a pod's disks, install access keys, and tell when other pods may stop");
  AddPodOptions(*agent, &options->pod);
  agent->add_option("--access-key", options->keys,
                    "A user, a credentials file with its key, and a file with its policy");
  agent->callback([options, exit_code] {
    BlockShutdownSignals();
    const absl::Status status = RunPodAgent(*options, Terminal());
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
