// `openefs cluster resume-jobs`: lets jobs go on that have stopped at a violated invariant.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>

#include "absl/strings/str_format.h"
#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "common/assign_or_return.h"
#include "control/core/scheduler/stopped_jobs.h"
#include "host/connection/cluster_connection.h"

namespace openefs::cli {
namespace {

struct ResumeJobsOptions {
  ClusterLocation location;
  bool dry_run = false;
};

absl::Status RunResumeJobs(const ResumeJobsOptions& options) {
  const absl::StatusOr<ClusterConnection> cluster = ConnectToCluster(options.location);
  if (!cluster.ok()) return cluster.status();
  metadata::RecordStore records(cluster->client.get());
  OPENEFS_ASSIGN_OR_RETURN(const auto all, control::ListStoppedJobs(records));
  if (all.empty()) std::puts("no job is stopped");
  for (const control::StoppedJob& stopped : all) {
    if (!options.dry_run) OPENEFS_RETURN_IF_ERROR(control::ResumeJob(records, stopped));
    absl::PrintF("%s %s for %s (%s)\n", options.dry_run ? "would resume" : "resumed", stopped.job,
                 stopped.subject, stopped.violation);
  }
  return absl::OkStatus();
}

}  // namespace

void AddClusterResumeJobsCommand(CLI::App& cluster, int* exit_code) {
  auto options = std::make_shared<ResumeJobsOptions>();
  CLI::App* resume = cluster.add_subcommand(
      "resume-jobs", "Resume jobs that stopped at a violated invariant; each checks it again");
  AddClusterLocationOptions(*resume, &options->location);
  resume->add_flag("--dry-run", options->dry_run, "Only list the stopped jobs");
  resume->callback([options, exit_code] {
    const absl::Status status = RunResumeJobs(*options);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
