// `openefs csi controller` and `openefs csi node`: the driver for Kubernetes volumes.
#include <CLI/CLI.hpp>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <regex>
#include <string>
#include <vector>

#include "absl/strings/strip.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "common/assign_or_return.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "common/text_file.h"
#include "control/file_systems/replication/credential_variables.h"
#include "csi/controller/controller.h"
#include "csi/node/node.h"
#include "host/roles/shutdown.h"

namespace openefs::cli {
namespace {

constexpr int64_t kTakeOverPollMs = 50;
// kubelet looks for new drivers every second.
constexpr int64_t kRegistrationPatienceMs = 10'000;

struct CsiFlags {
  std::string driver_name = "openefs.csi";
  std::string ca_file;
  std::string credentials_file;

  std::string endpoint;
  std::string cluster_name;
  std::vector<std::string> apis;

  std::string node_id;
  std::string kubelet_dir = "/var/lib/kubelet";
  // Each volume takes one of the 359 privileged ports that Linux uses for NFS.
  int64_t max_volumes = 250;
  std::vector<std::string> front_ends;
  relay::Cluster cluster;
};

CLI::Validator Matching(const char* pattern, const std::string& rule) {
  const auto check = [form = std::regex(pattern), rule](const std::string& value) {
    constexpr size_t kLongestBytes = 300;  // std::regex recurses for each character
    return value.size() <= kLongestBytes && std::regex_match(value, form) ? "" : "must be " + rule;
  };
  return {check, ""};
}

absl::StatusOr<control::Credentials> LoadDriverKey(const std::string& file) {
  if (!file.empty()) return control::ReadCredentialVariables(file);
  const char* id = std::getenv("AWS_ACCESS_KEY_ID");
  const char* secret = std::getenv("AWS_SECRET_ACCESS_KEY");
  if (id != nullptr && secret != nullptr) return control::Credentials{id, secret};
  return absl::InvalidArgumentError(
      "give --credentials, or set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
}

absl::StatusOr<relay::Cluster> LoadNodeCluster(const CsiFlags& flags) {
  relay::Cluster cluster = flags.cluster;
  for (const std::string& word : flags.front_ends) {
    const size_t equals = word.find('=');
    cluster.front_ends.push_back(
        equals == std::string::npos
            ? relay::FrontEnd{word}
            : relay::FrontEnd{word.substr(equals + 1), word.substr(0, equals)});
  }
  OPENEFS_ASSIGN_OR_RETURN(cluster.ca, ReadTextFile(flags.ca_file));
  OPENEFS_ASSIGN_OR_RETURN(const control::Credentials key, LoadDriverKey(flags.credentials_file));
  cluster.access_key_id = key.access_key;
  cluster.secret_access_key = key.secret;
  OPENEFS_RETURN_IF_ERROR(relay::Validate(cluster));
  return cluster;
}

// Kubernetes repeats the calls that this cuts off. Waiting for them would prolong the pause of the
// node's mounts, or never end.
[[noreturn]] void ExitAtOnce() { std::_Exit(0); }

absl::Status RunCsiController(const CsiFlags& flags) {
  BlockShutdownSignals();
  csi::ControllerOptions options;
  options.driver_name = flags.driver_name;
  options.socket =
      std::filesystem::absolute(std::string(absl::StripPrefix(flags.endpoint, "unix://")));
  options.cluster_name = flags.cluster_name;
  for (const std::string& url : flags.apis)
    options.api.origins.emplace_back(absl::StripSuffix(url, "/"));
  options.api.ca_file = flags.ca_file;
  options.api.load_key = [file = flags.credentials_file] { return LoadDriverKey(file); };
  OPENEFS_RETURN_IF_ERROR(options.api.load_key().status());
  OPENEFS_ASSIGN_OR_RETURN(const auto controller, csi::Controller::Start(options));
  Log(LogLevel::kInfo, "csi.serving", {{"socket", options.socket}});
  WaitForShutdownSignal();
  ExitAtOnce();
}

absl::Status RunCsiNode(const CsiFlags& flags) {
  BlockShutdownSignals();
  const csi::NodeOptions options{.driver_name = flags.driver_name,
                                 .node_id = flags.node_id,
                                 .kubelet_dir = std::filesystem::absolute(flags.kubelet_dir),
                                 .max_volumes = flags.max_volumes,
                                 .load_cluster = [flags] { return LoadNodeCluster(flags); }};
  // A process that could not take over must fail while the old one still runs.
  OPENEFS_RETURN_IF_ERROR(options.load_cluster().status());
  auto node = csi::Node::Start(options);
  if (absl::IsAborted(node.status())) Log(LogLevel::kInfo, "csi.waiting_for_predecessor");
  while (absl::IsAborted(node.status())) {
    if (ShutdownSignalledWithin(kTakeOverPollMs)) return absl::OkStatus();
    node = csi::Node::Start(options);
  }
  OPENEFS_RETURN_IF_ERROR(node.status());
  Log(LogLevel::kInfo, "csi.serving", {{"node", options.node_id}});
  while (!ShutdownSignalledWithin(kRegistrationPatienceMs)) {
    // Exiting would stop the mounts of a node whose kubelet is only down.
    if (const absl::Status found = (*node)->CheckFoundByKubelet(); !found.ok())
      Log(LogLevel::kError, "csi.not_registered", {{"error", std::string(found.message())}});
  }
  (*node)->Deregister();
  ExitAtOnce();
}

CLI::App* AddCsiProcess(CLI::App& parent, const char* name, const char* description,
                        const std::shared_ptr<CsiFlags>& flags,
                        absl::Status (*run)(const CsiFlags&), int* exit_code) {
  CLI::App* command = parent.add_subcommand(name, description);
  command->add_option("--driver-name", flags->driver_name, "The name that StorageClasses give")
      ->capture_default_str()
      ->check(Matching("[a-z0-9]([-.a-z0-9]{0,61}[a-z0-9])?", "a domain name of up to 63 bytes"));
  command->add_option("--ca", flags->ca_file, "A file with the output of `openefs fs ca`")
      ->check(CLI::ExistingFile);
  command->add_option("--credentials", flags->credentials_file,
                      "A file with the access key; by default it is in the environment");
  command->callback([flags, run, exit_code] {
    const absl::Status status = run(*flags);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
  return command;
}

void AddCsiController(CLI::App& parent, int* exit_code) {
  const auto flags = std::make_shared<CsiFlags>();
  CLI::App* command =
      AddCsiProcess(parent, "controller", "Create, expand and delete volumes and their snapshots",
                    flags, RunCsiController, exit_code);
  command->add_option("--endpoint", flags->endpoint, "The Unix socket that the sidecars call")
      ->required()
      ->check(Matching("(unix://)?[^:]+", "the path of a Unix socket"));
  command->add_option("--api", flags->apis, "The URL of an API server; may be repeated")
      ->required()
      ->check(Matching("https?://[^/?#@\\s]+/?", "a URL such as https://10.0.1.11:2999"));
  command
      ->add_option("--cluster-name", flags->cluster_name,
                   "Marks this Kubernetes cluster's volumes, and must never change")
      ->required()
      ->check(Matching("[-a-z0-9]{1,63}", "up to 63 lower-case letters, digits and hyphens"));
}

void AddCsiNode(CLI::App& parent, int* exit_code) {
  const auto flags = std::make_shared<CsiFlags>();
  CLI::App* command =
      AddCsiProcess(parent, "node", "Mount volumes, and carry their traffic over TLS", flags,
                    RunCsiNode, exit_code);
  command->get_option("--ca")->required();
  command->add_option("--node-id", flags->node_id, "The node's name in Kubernetes")
      ->required()
      ->check(Matching("[!-~]{1,253}", "a node's name"));
  command
      ->add_option("--front-end", flags->front_ends,
                   "A tunnel port, as [ZONE=]HOST[:PORT]; repeat it for each front-end")
      ->required();
  command->add_option("--zone", flags->cluster.own_zone, "Prefer the front-ends of this zone");
  command->add_option("--region", flags->cluster.region, "The cluster's region")
      ->capture_default_str();
  command->add_option("--server-name", flags->cluster.server_name,
                      "The name in the front-ends' certificate, if that is your own");
  command->add_option("--kubelet-dir", flags->kubelet_dir, "kubelet's root directory")
      ->capture_default_str()
      ->check(CLI::ExistingDirectory);
  command
      ->add_option("--max-volumes", flags->max_volumes,
                   "How many volumes the scheduler may place on the node; 0 for any number")
      ->capture_default_str()
      ->check(CLI::NonNegativeNumber);
}

}  // namespace

void AddCsiCommand(CLI::App& app, int* exit_code) {
  CLI::App* driver = app.add_subcommand("csi", "Run the driver for Kubernetes volumes");
  driver->require_subcommand(1);
  AddCsiController(*driver, exit_code);
  AddCsiNode(*driver, exit_code);
}

}  // namespace openefs::cli
