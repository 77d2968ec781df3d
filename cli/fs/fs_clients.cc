// `openefs fs clients`: the NFS clients that have a lease on a file system.
#include <CLI/CLI.hpp>
#include <memory>
#include <string>

#include "cli/input/command.h"
#include "cli/input/efs_command.h"
#include "cli/output/table.h"
#include "common/assign_or_return.h"

namespace openefs::cli {
namespace {

struct FsClientsOptions : EfsOptions {
  std::string file_system;
};

void PrintNfsClients(const boost::json::array& clients) {
  Table table({"CLIENT", "ADDRESS", "NFS", "LEASE", "RENEWED", "NAME"});
  for (const boost::json::value& client : clients) {
    table.Add({TextOf(client, "ClientId"), TextOf(client, "ClientAddress"),
               TextOf(client, "NfsVersion"), TextOf(client, "LeaseState"),
               TextOf(client, "SecondsSinceRenewal") + " s ago", TextOf(client, "ClientName")});
  }
  table.Print();
}

absl::Status RunFsClients(EfsCalls& calls, const FsClientsOptions& options) {
  OPENEFS_ASSIGN_OR_RETURN(const std::string id, calls.FindFileSystem(options.file_system));
  const auto clients = calls.List("DescribeNfsClients", "Clients", {{"FileSystemId", id}});
  if (!clients.ok()) return clients.status();
  options.json ? PrintJson(*clients) : PrintNfsClients(*clients);
  return absl::OkStatus();
}

}  // namespace

void AddFsClientsCommand(CLI::App& fs, int* exit_code) {
  auto options = std::make_shared<FsClientsOptions>();
  CLI::App* clients = fs.add_subcommand("clients", "List NFS clients and their leases");
  clients->add_option("file-system", options->file_system, "Id or name")->required();
  AddEfsOptions(*clients, options.get());
  AddAccountOption(*clients, options.get());
  clients->callback([options, exit_code] {
    *exit_code =
        RunEfsCommand(*options, [&](EfsCalls& calls) { return RunFsClients(calls, *options); });
  });
}

}  // namespace openefs::cli
