// `openefs fs evict`: an NFS client loses its locks, delegations and opens.
#include <CLI/CLI.hpp>
#include <memory>
#include <string>

#include "cli/input/command.h"
#include "cli/input/efs_command.h"
#include "cli/input/not_empty.h"
#include "cli/output/safe_printf.h"
#include "common/assign_or_return.h"

namespace openefs::cli {
namespace {

struct FsEvictOptions : EfsOptions {
  std::string file_system;
  std::string client;
};

absl::Status RunFsEvict(EfsCalls& calls, const FsEvictOptions& options) {
  OPENEFS_ASSIGN_OR_RETURN(const std::string id, calls.FindFileSystem(options.file_system));
  const auto evicted =
      calls.Call("EvictClient", {{"FileSystemId", id}, {"ClientId", options.client}});
  if (!evicted.ok()) return evicted.status();
  if (options.json) {
    PrintJson(*evicted);
    return absl::OkStatus();
  }
  SafePrintf("Evicted %s (%s, %s)%s\n", options.client, TextOf(*evicted, "ClientAddress"),
             TextOf(*evicted, "ClientName"),
             evicted->contains("UsesOtherFileSystems") ? ", also from other file systems" : "");
  return absl::OkStatus();
}

}  // namespace

void AddFsEvictCommand(CLI::App& fs, int* exit_code) {
  auto options = std::make_shared<FsEvictOptions>();
  CLI::App* evict = fs.add_subcommand(
      "evict", "End an NFS client's lease: it loses all its locks, and its I/O under them fails");
  evict->add_option("file-system", options->file_system, "Id or name")->required();
  evict->add_option("client", options->client, "Id, as `fs locks` and `fs clients` show it")
      ->required()
      ->check(NotEmpty);
  AddEfsOptions(*evict, options.get());
  AddAccountOption(*evict, options.get());
  evict->callback([options, exit_code] {
    *exit_code =
        RunEfsCommand(*options, [&](EfsCalls& calls) { return RunFsEvict(calls, *options); });
  });
}

}  // namespace openefs::cli
