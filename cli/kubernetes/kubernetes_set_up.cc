// `openefs kubernetes set-up`: the chart's job before each installation and upgrade.
#include <CLI/CLI.hpp>
#include <memory>

#include "cli/input/command.h"
#include "cli/output/report.h"
#include "cli/output/terminal.h"
#include "host/kubernetes/release_set_up.h"

namespace openefs::cli {
namespace {

void AddSecretOptions(CLI::App& set_up, SecretOptions* options) {
  set_up.add_option("--root-key-secret", options->root_key, "Secret of the root key")->required();
  set_up.add_flag("--generate-root-key", options->generates_root_key,
                  "Create that Secret for a new cluster");
  set_up.add_option("--key-copy-namespace", options->copy_namespace,
                    "Namespace for a copy of the root key and the recovery key");
  set_up.add_option("--access-key-secret", options->access_keys,
                    "Secret to create with an access key; repeat for each");
  set_up.add_option("--recovery-key-secret", options->recovery_key,
                    "Secret of the backups' recovery key");
  set_up.add_flag("--generate-recovery-key", options->generates_recovery_key,
                  "Create that Secret if it is missing");
  set_up.add_option("--bucket-key-secret", options->bucket_keys,
                    "Secret that must hold the keys of a bucket; repeat for each");
}

}  // namespace

void AddKubernetesSetUpCommand(CLI::App& kubernetes, int* exit_code) {
  auto options = std::make_shared<SetUpOptions>();
  CLI::App* set_up = kubernetes.add_subcommand(
      "set-up", "Create the keys and volumes of a Helm release, unless they exist");
  set_up->add_option("--name", options->name, "Name of the StatefulSet")->required();
  set_up->add_option("--node", options->nodes.nodes,
                     "NAME or NAME=ZONE of each pod's node, in order. Default: one pod");
  set_up->add_option("--own-node", options->nodes.own_node, "Node of a new single pod")->required();
  set_up->add_option("--path", options->nodes.path, "Directory of each pod's volume")->required();
  set_up->add_option("--own-state", options->own_state, "Where this node's --path is mounted");
  set_up->add_option("--disk", options->disks, "Name and path of a data disk; repeat for each");
  BlockVolumeOptions& volumes = options->volumes;
  set_up->add_option("--storage-class", volumes.storage_class, "Use block volumes of this class")
      ->needs(set_up->add_option("--state-size", volumes.state_size, "Of each metadata volume"))
      ->needs(set_up->add_option("--data-size", volumes.data_size, "Of each data volume"));
  set_up->add_option("--template-size", volumes.template_sizes,
                     "Name and size of a claim template in the chart; repeat for each");
  set_up->add_flag("--keep-larger", volumes.keeps_larger,
                   "Accept block volumes that are larger than these sizes");
  set_up->add_option("--pods", volumes.pods, "Number of pods on block volumes")
      ->check(CLI::IsMember({1, 3}));
  set_up->add_option("--settings", options->settings,
                     "A role and its configuration keys, to check");
  AddSecretOptions(*set_up, &options->secrets);
  set_up->callback([options, exit_code] {
    const absl::Status status = SetUpRelease(*options, Terminal());
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
