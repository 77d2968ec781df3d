// `openefs kubernetes remove-old-stores`: removes the damaged stores that a pod's metadata node has
// replaced. On a host, `rm` does that.
#include <CLI/CLI.hpp>
#include <filesystem>
#include <string>

#include "absl/strings/str_cat.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "common/helm_release.h"
#include "host/kubernetes/pod_roles.h"
#include "metadata/mirror/node_files.h"

namespace openefs::cli {
namespace {

absl::Status RemoveOldPodStores() {
  if (!FindHelmRelease())
    return absl::FailedPreconditionError("this command runs in a pod of the Helm chart");
  const std::string directory = absl::StrCat(kPodStateDirectory, "/metadata");
  for (const std::string& store : metadata::FindStoresSetAside(directory)) {
    std::error_code error;
    std::filesystem::remove_all(store, error);
    if (error) return absl::InternalError(absl::StrCat(store, ": ", error.message()));
    SafePrintf("removed %s\n", store);
  }
  return absl::OkStatus();
}

}  // namespace

void AddKubernetesRemoveOldStoresCommand(CLI::App& kubernetes, int* exit_code) {
  CLI::App* remove = kubernetes.add_subcommand(
      "remove-old-stores", "Remove the damaged stores that this pod's metadata node has replaced");
  remove->callback([exit_code] {
    const absl::Status status = RemoveOldPodStores();
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
