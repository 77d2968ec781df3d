// `openefs kubernetes remove-old-stores`: frees the space of a pod's damaged stores.
#include <CLI/CLI.hpp>

#include "cli/input/command.h"
#include "cli/output/report.h"
#include "cli/output/terminal.h"
#include "host/kubernetes/old_stores.h"

namespace openefs::cli {

void AddKubernetesRemoveOldStoresCommand(CLI::App& kubernetes, int* exit_code) {
  CLI::App* remove = kubernetes.add_subcommand(
      "remove-old-stores", "Remove the damaged stores that this pod's metadata node has replaced");
  remove->callback([exit_code] {
    const absl::Status status = RemoveOldPodStores(Terminal());
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
