// `openefs cluster peer add|list|remove`: the clusters with which file systems may replicate.
#include <CLI/CLI.hpp>
#include <memory>

#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/input/efs_command.h"
#include "cli/input/not_empty.h"
#include "cli/output/safe_printf.h"
#include "cli/output/table.h"
#include "common/assign_or_return.h"
#include "control/core/records/typed_records.h"
#include "control/file_systems/replication/credential_variables.h"
#include "control/file_systems/replication/peers.h"
#include "host/connection/ca_file.h"
#include "host/connection/find_root_key.h"
#include "proto/efs_keys.h"

namespace openefs::cli {
namespace {

struct PeerOptions : EfsOptions {
  std::string account = efs_keys::kUsualAccount;
  std::string region;
  std::string endpoint;
  std::string credentials_file;
  std::string ca_file;
};

absl::Status RunPeerAdd(EfsCalls& calls, const PeerOptions& options) {
  const auto credentials = control::ReadCredentialVariables(options.credentials_file);
  if (!credentials.ok()) return credentials.status();
  pb::EfsPeer peer;
  peer.set_account(options.account);
  peer.set_region(options.region);
  peer.set_endpoint(options.endpoint);
  if (!options.ca_file.empty()) {
    OPENEFS_ASSIGN_OR_RETURN(*peer.mutable_ca(), ReadCaFile(options.ca_file));
  }
  const auto root_key = FindRootKey(options.location, calls.records());
  if (!root_key.ok()) return root_key.status();
  OPENEFS_RETURN_IF_ERROR(control::AddPeerCluster(calls.records(), root_key->get(), calls.network(),
                                                  peer, *credentials));
  SafePrintf("%s is a peer; replication also needs this cluster as a peer there\n", options.region);
  return absl::OkStatus();
}

absl::Status RunPeerList(EfsCalls& calls, const PeerOptions&) {
  const auto peers = control::ListTyped<pb::EfsPeer>(calls.records(), efs_keys::AllPeers());
  if (!peers.ok()) return peers.status();
  Table table({"REGION", "ENDPOINT", "ACCOUNT", "PEER ACCOUNT"});
  for (const pb::EfsPeer& peer : *peers)
    table.Add({peer.region(), peer.endpoint(), peer.account(), peer.identity().account()});
  table.Print();
  return absl::OkStatus();
}

absl::Status RunPeerRemove(EfsCalls& calls, const PeerOptions& options) {
  OPENEFS_RETURN_IF_ERROR(
      control::RemovePeerCluster(calls.records(), options.account, options.region));
  SafePrintf("%s is no longer a peer; `openefs access delete` revokes its key here\n",
             options.region);
  return absl::OkStatus();
}

}  // namespace

void AddClusterPeerCommands(CLI::App& cluster, int* exit_code) {
  CLI::App* peer =
      cluster.add_subcommand("peer", "Manage the clusters with which file systems replicate");
  peer->require_subcommand(1);
  auto options = std::make_shared<PeerOptions>();
  const auto add_command = [&](const char* name, const char* help, decltype(&RunPeerAdd) run) {
    CLI::App* command = peer->add_subcommand(name, help);
    AddClusterLocationOptions(*command, &options->location);
    command->callback([options, exit_code, run] {
      *exit_code = RunEfsCommand(*options, [&](EfsCalls& calls) { return run(calls, *options); });
    });
    return command;
  };
  CLI::App* add = add_command("add", "Add a peer, or change its endpoint or key", RunPeerAdd);
  add_command("list", "List the peers of all accounts", RunPeerList);
  CLI::App* remove = add_command("remove", "Remove a peer", RunPeerRemove);
  for (CLI::App* command : {add, remove}) {
    command
        ->add_option("region", options->region, "Region name by which this cluster knows the peer")
        ->required();
    command->add_option("--account", options->account, "Local account that uses the peer")
        ->capture_default_str();
  }
  add->add_option("endpoint", options->endpoint, "The peer's API, as https://HOST:PORT")
      ->required();
  add->add_option("--credentials", options->credentials_file,
                  "File with the output of `openefs access create` on the peer")
      ->required();
  add->add_option("--ca", options->ca_file,
                  "File with the output of `openefs fs ca` on the peer; default: the system's CAs")
      ->check(NotEmpty);
}

}  // namespace openefs::cli
