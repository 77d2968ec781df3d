// `openefs cluster certificates list`: which host has which node's certificate.
#include <CLI/CLI.hpp>
#include <memory>

#include "cli/cluster/host_survey.h"
#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "common/log.h"

namespace openefs::cli {

void AddClusterCertificatesListCommand(CLI::App& certificates, int* exit_code) {
  auto location = std::make_shared<ClusterLocation>();
  CLI::App* list =
      certificates.add_subcommand("list", "List all nodes with their hosts, and which are revoked");
  AddClusterLocationOptions(*list, location.get());
  list->callback([location, exit_code] {
    SetLogLevel(LogLevel::kError);
    const absl::StatusOr<HostSurvey> survey = SurveyHosts(*location);
    if (survey.ok()) PrintNodes(*survey, survey->nodes);
    *exit_code = survey.ok() ? 0 : ReportError(survey.status());
  });
}

}  // namespace openefs::cli
