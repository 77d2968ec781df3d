// `openefs backup inspect`: lists the recovery points in a store.
#include <CLI/CLI.hpp>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "cli/input/command.h"
#include "cli/input/store_flags.h"
#include "cli/output/report.h"
#include "cli/output/table.h"
#include "cli/output/terminal.h"
#include "control/health/status/phrases.h"
#include "host/stores/store_options.h"

namespace openefs::cli {
namespace {

std::vector<std::string> InspectRow(const pb::BackupManifest& manifest) {
  const pb::EfsFileSystem& source = manifest.file_system();
  std::string name;
  for (const pb::EfsTag& tag : source.tags()) {
    if (tag.key() == "Name") name = tag.value();
  }
  const absl::Time created = absl::FromUnixMillis(static_cast<int64_t>(manifest.created_ms()));
  return {manifest.id(),
          absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", created, absl::UTCTimeZone()),
          source.id(),
          name,
          control::ByteSizeText(manifest.root().data_bytes()),
          source.account(),
          manifest.vault()};
}

absl::Status RunInspect(const BackupStoreOptions& options) {
  const absl::StatusOr<control::UnlockedStore> store = UnlockStore(options);
  if (!store.ok()) return store.status();
  std::multimap<uint64_t, std::vector<std::string>> rows_by_time;
  absl::Status status =
      ForEachManifest(store->repository, "", Terminal(), [&](const pb::BackupManifest& manifest) {
        rows_by_time.emplace(manifest.created_ms(), InspectRow(manifest));
        return absl::OkStatus();
      });
  Table table({"POINT", "CREATED", "FILE SYSTEM", "NAME", "SIZE", "ACCOUNT", "VAULT"});
  for (const auto& [time, row] : rows_by_time) table.Add(row);
  table.Print();
  return status;
}

}  // namespace

void AddBackupInspectCommand(CLI::App& backup, int* exit_code) {
  auto options = std::make_shared<BackupStoreOptions>();
  CLI::App* command =
      backup.add_subcommand("inspect", "List the recovery points in a store, without a cluster");
  AddBackupStoreOptions(*command, options.get());
  AddAsOfOption(*command, options.get());
  command->callback([options, exit_code] {
    const absl::Status status = RunInspect(*options);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
