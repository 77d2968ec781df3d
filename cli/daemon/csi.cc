// `openefs csi controller` and `openefs csi node`: the driver for Kubernetes volumes.
#include <CLI/CLI.hpp>
#include <memory>
#include <regex>
#include <string>

#include "cli/input/command.h"
#include "cli/output/report.h"
#include "host/roles/csi_process.h"

namespace openefs::cli {
namespace {

CLI::Validator Matching(const char* pattern, const std::string& rule) {
  const auto check = [form = std::regex(pattern), rule](const std::string& value) {
    constexpr size_t kLongestBytes = 300;  // std::regex recurses for each character
    return value.size() <= kLongestBytes && std::regex_match(value, form) ? "" : "must be " + rule;
  };
  return {check, ""};
}

CLI::App* AddCsiProcess(CLI::App& parent, const char* name, const char* description,
                        const std::shared_ptr<CsiOptions>& flags,
                        absl::Status (*run)(const CsiOptions&), int* exit_code) {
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
  const auto flags = std::make_shared<CsiOptions>();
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
  const auto flags = std::make_shared<CsiOptions>();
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
