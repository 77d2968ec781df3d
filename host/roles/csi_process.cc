#include "host/roles/csi_process.h"

#include <cstdlib>
#include <filesystem>

#include "absl/strings/strip.h"
#include "common/assign_or_return.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "common/text_file.h"
#include "control/file_systems/replication/credential_variables.h"
#include "csi/controller/controller.h"
#include "csi/node/node.h"
#include "host/roles/shutdown.h"

namespace openefs {
namespace {

constexpr int64_t kTakeOverPollMs = 50;
// kubelet looks for new drivers every second.
constexpr int64_t kRegistrationPatienceMs = 10'000;

absl::StatusOr<control::Credentials> LoadDriverKey(const std::string& file) {
  if (!file.empty()) return control::ReadCredentialVariables(file);
  const char* id = std::getenv("AWS_ACCESS_KEY_ID");
  const char* secret = std::getenv("AWS_SECRET_ACCESS_KEY");
  if (id != nullptr && secret != nullptr) return control::Credentials{id, secret};
  return absl::InvalidArgumentError(
      "give --credentials, or set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
}

absl::StatusOr<relay::Cluster> LoadNodeCluster(const CsiOptions& given) {
  relay::Cluster cluster = given.cluster;
  for (const std::string& word : given.front_ends) {
    const size_t equals = word.find('=');
    cluster.front_ends.push_back(
        equals == std::string::npos
            ? relay::FrontEnd{word}
            : relay::FrontEnd{word.substr(equals + 1), word.substr(0, equals)});
  }
  OPENEFS_ASSIGN_OR_RETURN(cluster.ca, ReadTextFile(given.ca_file));
  OPENEFS_ASSIGN_OR_RETURN(const control::Credentials key, LoadDriverKey(given.credentials_file));
  cluster.access_key_id = key.access_key;
  cluster.secret_access_key = key.secret;
  OPENEFS_RETURN_IF_ERROR(relay::Validate(cluster));
  return cluster;
}

// Kubernetes repeats the calls that this cuts off. Waiting for them would prolong the pause of the
// node's mounts, or never end.
[[noreturn]] void ExitAtOnce() { std::_Exit(0); }

}  // namespace

absl::Status RunCsiController(const CsiOptions& given) {
  BlockShutdownSignals();
  csi::ControllerOptions options;
  options.driver_name = given.driver_name;
  options.socket =
      std::filesystem::absolute(std::string(absl::StripPrefix(given.endpoint, "unix://")));
  options.cluster_name = given.cluster_name;
  for (const std::string& url : given.apis)
    options.api.origins.emplace_back(absl::StripSuffix(url, "/"));
  options.api.ca_file = given.ca_file;
  options.api.load_key = [file = given.credentials_file] { return LoadDriverKey(file); };
  OPENEFS_RETURN_IF_ERROR(options.api.load_key().status());
  OPENEFS_ASSIGN_OR_RETURN(const auto controller, csi::Controller::Start(options));
  Log(LogLevel::kInfo, "csi.serving", {{"socket", options.socket}});
  WaitForShutdownSignal();
  ExitAtOnce();
}

absl::Status RunCsiNode(const CsiOptions& given) {
  BlockShutdownSignals();
  const csi::NodeOptions options{.driver_name = given.driver_name,
                                 .node_id = given.node_id,
                                 .kubelet_dir = std::filesystem::absolute(given.kubelet_dir),
                                 .max_volumes = given.max_volumes,
                                 .load_cluster = [given] { return LoadNodeCluster(given); }};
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

}  // namespace openefs
