// `openefs cluster approve-deletion`: lets reconciliation delete an unusual number of blobs.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>

#include "absl/strings/str_format.h"
#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/input/confirm.h"
#include "cli/output/report.h"
#include "control/cluster/repair/deletion_guard.h"
#include "host/connection/cluster_connection.h"

namespace openefs::cli {
namespace {

struct ApproveDeletionOptions {
  ClusterLocation location;
  bool yes = false;
};

absl::Status RunApproveDeletion(const ApproveDeletionOptions& options) {
  const absl::StatusOr<ClusterConnection> cluster = ConnectToCluster(options.location);
  if (!cluster.ok()) return cluster.status();
  metadata::RecordStore records(cluster->client.get());
  absl::StatusOr<control::HeldDeletion> held = control::ReadHeldDeletion(records);
  if (!held.ok()) return held.status();
  if (!held->AwaitsApproval()) {
    std::puts("no deletion waits for approval");
    return absl::OkStatus();
  }
  absl::PrintF(
      "Data nodes hold %d blobs that no file refers to, beside %d in use.\n"
      "If metadata was lost or restored, these blobs are the data of the missing files.\n",
      held->unreferenced, held->in_use);
  held->approved = true;
  absl::Status status = options.yes ? absl::OkStatus() : ConfirmByTyping("delete");
  if (status.ok()) status = control::WriteHeldDeletion(records, *held);
  if (status.ok()) std::puts("approved; the next reconciliation pass deletes them");
  return status;
}

}  // namespace

void AddClusterApproveDeletionCommand(CLI::App& cluster, int* exit_code) {
  auto options = std::make_shared<ApproveDeletionOptions>();
  CLI::App* approve = cluster.add_subcommand(
      "approve-deletion",
      "Allow reconciliation to delete an unusually large number of unreferenced blobs");
  AddClusterLocationOptions(*approve, &options->location);
  approve->add_flag("--yes", options->yes, "Do not ask for confirmation");
  approve->callback([options, exit_code] {
    const absl::Status status = RunApproveDeletion(*options);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
