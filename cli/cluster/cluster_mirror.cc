// `openefs cluster mirror`: gives a single host a second copy of its metadata, on a data disk.
#include <CLI/CLI.hpp>
#include <chrono>
#include <filesystem>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "cli/output/terminal.h"
#include "common/assign_or_return.h"
#include "common/clock.h"
#include "common/config/print_role_config.h"
#include "common/config/replace_keys.h"
#include "common/disk/physical_disks.h"
#include "common/files.h"
#include "common/log.h"
#include "common/paths.h"
#include "common/return_if_error.h"
#include "common/text_file.h"
#include "host/connection/cluster_connection.h"
#include "host/setup/drop_in.h"
#include "host/setup/host_mirror.h"
#include "host/setup/root_key_file.h"
#include "host/setup/start_roles.h"
#include "host/setup/units.h"

namespace openefs::cli {
namespace {

using MirrorState = pb::MetadataNodeStatus::Mirror;

struct MirrorOptions {
  HostOptions host;
  std::string disk;
};

absl::StatusOr<pb::MetadataNodeStatus> AskOwnNode(const std::string& config, NodeId node) {
  OPENEFS_ASSIGN_OR_RETURN(auto nodes, ConnectToReplicas({.config = config}, &Terminal()));
  if (!nodes.nodes().contains(node))
    return absl::UnavailableError("the metadata node does not answer");
  return nodes.nodes().at(node);
}

absl::StatusOr<std::string> WantedMirror(const MirrorOptions& options,
                                         const std::vector<HostRole>& roles,
                                         const MirrorState& now) {
  const std::string& present = FindHostRole(roles, Role::kMetadata)->config.mirror_dir;
  if (options.disk.empty()) {
    const bool moves = now.state() == MirrorState::FAILING || now.shares_volume();
    std::string chosen =
        moves || present.empty() ? ChooseMirrorDirectory(roles, now.directory()) : now.directory();
    if (chosen.empty()) return absl::FailedPreconditionError("this host has no data disk");
    return chosen;
  }
  std::error_code unknown;
  const std::string disk = std::filesystem::weakly_canonical(options.disk, unknown);
  for (const HostRole& role : roles) {
    if (role.config.role != Role::kDataNode || !LiesIn(role.config.data_dir, disk)) continue;
    const std::string& own = FindHostRole(roles, Role::kMetadata)->config.data_dir;
    if (now.state() == MirrorState::FOLLOWING && !now.shares_volume() &&
        MayShareDisk(DisksBeneath(role.config.data_dir), DisksBeneath(own))) {
      return absl::FailedPreconditionError(
          absl::StrCat("--disk ", options.disk, ": it would be lost together with ", own));
    }
    return MirrorDirectoryOn(role.config);
  }
  return absl::InvalidArgumentError(
      absl::StrCat("--disk ", options.disk, ": no data node of this host is there"));
}

absl::Status ConfigureMirror(const HostOptions& host, const HostRole& metadata) {
  const std::string path = ConfigPath(host.config_dir, metadata.name);
  OPENEFS_ASSIGN_OR_RETURN(const std::string before, ReadTextFile(path));
  const std::string printed = PrintRoleConfig(metadata.config);
  const size_t line = printed.find("\nmirror_dir:") + 1;
  OPENEFS_ASSIGN_OR_RETURN(
      const std::string after,
      ReplaceConfigKeys(
          before, {{"mirror_dir", printed.substr(line, printed.find('\n', line) + 1 - line)}}));
  OPENEFS_RETURN_IF_ERROR(WriteDropIn(host, metadata));
  OPENEFS_RETURN_IF_ERROR(WriteFileDurably(path, after));
  OPENEFS_RETURN_IF_ERROR(GiveToRoles(path));
  return UnitsAreMeant(host) ? EnableUnits({metadata.Unit()}) : absl::OkStatus();
}

// The first copy of a large store may take hours, so only a failure has a time limit.
absl::Status AwaitMirror(const HostOptions& host, const HostRole& metadata) {
  const Clock& clock = *SystemClock::Get();
  int64_t deadline_ms = clock.MonotonicMs() + host.patience_s * 1'000;
  while (true) {
    const auto node =
        AskOwnNode(ConfigPath(host.config_dir, metadata.name), metadata.config.node_id);
    const MirrorState mirror = node.ok() ? node->mirror() : MirrorState();
    const bool is_new = mirror.directory() == metadata.config.mirror_dir;
    if (is_new && mirror.state() == MirrorState::FOLLOWING) return absl::OkStatus();
    if ((is_new && mirror.state() == MirrorState::COPYING) ||
        mirror.replacement() == metadata.config.mirror_dir)
      deadline_ms = clock.MonotonicMs() + host.patience_s * 1'000;
    if (clock.MonotonicMs() > deadline_ms) {
      if (!mirror.moved_because().empty())
        return absl::UnavailableError("the mirror fails in " + mirror.moved_because());
      return absl::UnavailableError(is_new ? "the mirror fails: " + mirror.problem()
                                           : "the metadata node has not restarted with the mirror");
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(500));
  }
}

absl::Status SetUpMirror(const MirrorOptions& options) {
  OPENEFS_ASSIGN_OR_RETURN(const auto roles, ReadHostRoles(options.host.config_dir));
  if (FindHostRole(roles, Role::kMetadata) == nullptr)
    return absl::FailedPreconditionError(options.host.config_dir + " has no metadata.yaml");
  HostRole metadata = *FindHostRole(roles, Role::kMetadata);
  OPENEFS_ASSIGN_OR_RETURN(
      const pb::MetadataNodeStatus node,
      AskOwnNode(ConfigPath(options.host.config_dir, metadata.name), metadata.config.node_id));
  if (std::ranges::none_of(node.groups(), [](const auto& group) {
        return group.is_leader() && group.voters_size() == 1;
      })) {
    return absl::FailedPreconditionError("this host is not the only voter, so it needs no mirror");
  }
  const std::string before = metadata.config.mirror_dir;
  OPENEFS_ASSIGN_OR_RETURN(metadata.config.mirror_dir, WantedMirror(options, roles, node.mirror()));
  const std::filesystem::path wanted(metadata.config.mirror_dir);
  const bool restarts = wanted != node.mirror().directory() ||
                        VolumeIdOf(wanted.parent_path()) != node.mirror().volume_id() ||
                        node.mirror().state() == MirrorState::FAILING;
  if (restarts || wanted != before)
    OPENEFS_RETURN_IF_ERROR(ConfigureMirror(options.host, metadata));
  if (restarts) OPENEFS_RETURN_IF_ERROR(RestartRoles(options.host, {metadata}, Terminal()));
  OPENEFS_RETURN_IF_ERROR(AwaitMirror(options.host, metadata));
  SafePrintf("the metadata is mirrored in %s\n", metadata.config.mirror_dir);
  return absl::OkStatus();
}

}  // namespace

void AddClusterMirrorCommand(CLI::App& cluster, int* exit_code) {
  auto options = std::make_shared<MirrorOptions>();
  options->host.config_dir = HostConfigDirectory();
  CLI::App* mirror = cluster.add_subcommand(
      "mirror", "Keep a second copy of a single host's metadata on one of its data disks");
  mirror->add_option("--disk", options->disk,
                     "Mount point of that disk. Default: one that works and has no metadata");
  mirror->add_option("--config-dir", options->host.config_dir, "Configuration directory")
      ->capture_default_str();
  mirror->add_option("--wait", options->host.patience_s, "Timeout of the restart, in seconds")
      ->check(CLI::Range(1, 86'400))
      ->capture_default_str();
  mirror->callback([options, exit_code] {
    SetLogLevel(LogLevel::kError);
    LetRolesReachNewFiles();
    const absl::Status status = SetUpMirror(*options);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
