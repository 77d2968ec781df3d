// `openefs kubernetes check-unused`: the chart's job before nodes lose the driver.
#include <CLI/CLI.hpp>
#include <memory>
#include <set>
#include <string>

#include "cli/input/command.h"
#include "cli/output/report.h"
#include "host/kubernetes/driver_use.h"

namespace openefs::cli {
namespace {

constexpr int64_t kUnusedCheckPatienceMs = 60'000;

}  // namespace

void AddKubernetesCheckUnusedCommand(CLI::App& kubernetes, int* exit_code) {
  auto driver = std::make_shared<std::string>();
  CLI::App* check =
      kubernetes.add_subcommand("check-unused", "Fail if any pod uses a volume of the CSI driver");
  check->add_option("--driver-name", *driver, "Name of the CSI driver")->required();
  auto nodes = std::make_shared<std::set<std::string>>();
  check->add_option("--node", *nodes, "Only pods on this node; repeat for each");
  check->callback([driver, nodes, exit_code] {
    const auto api = KubernetesClient::InPod(kUnusedCheckPatienceMs);
    const absl::Status status =
        api.ok() ? CheckDriverIsUnused(**api, *driver, *nodes) : api.status();
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
