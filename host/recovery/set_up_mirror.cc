#include "host/recovery/set_up_mirror.h"

#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include "common/assign_or_return.h"
#include "common/clock.h"
#include "common/config/print_role_config.h"
#include "common/config/replace_keys.h"
#include "common/disk/physical_disks.h"
#include "common/files.h"
#include "common/paths.h"
#include "common/return_if_error.h"
#include "common/stop_signal.h"
#include "common/text_file.h"
#include "host/connection/cluster_connection.h"
#include "host/recovery/mirror_plan.h"
#include "host/setup/drop_in.h"
#include "host/setup/host_mirror.h"
#include "host/setup/root_key_file.h"
#include "host/setup/start_roles.h"
#include "host/setup/units.h"

namespace openefs {
namespace {

using MirrorState = pb::MetadataNodeStatus::Mirror;

constexpr int64_t kMirrorPollMs = 500;

absl::StatusOr<pb::MetadataNodeStatus> AskOwnNode(const std::string& config, NodeId node) {
  OPENEFS_ASSIGN_OR_RETURN(auto nodes, ConnectToReplicas({.config = config}));
  if (!nodes.nodes().contains(node))
    return absl::UnavailableError("the metadata node does not answer");
  return nodes.nodes().at(node);
}

MirrorFacts ObserveMirror(const std::vector<HostRole>& roles, pb::MetadataNodeStatus node) {
  const RoleConfig& metadata = FindHostRole(roles, Role::kMetadata)->config;
  const std::string present = node.mirror().directory();
  MirrorFacts facts;
  facts.node = std::move(node);
  facts.metadata_dir = metadata.data_dir;
  facts.configured = metadata.mirror_dir;
  facts.best_other = ChooseMirrorDirectory(roles, present);
  const auto note_volume = [&facts](const std::string& mirror) {
    facts.volume_ids[mirror] = VolumeIdOf(std::filesystem::path(mirror).parent_path());
  };
  note_volume(present);
  const DiskNames metadata_disks = DisksBeneath(metadata.data_dir);
  for (const HostRole& role : roles) {
    if (role.config.role != Role::kDataNode) continue;
    facts.disks.push_back({role.config.data_dir, MirrorDirectoryOn(role.config),
                           MayShareDisk(DisksBeneath(role.config.data_dir), metadata_disks)});
    note_volume(facts.disks.back().mirror_dir);
  }
  return facts;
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
    StopSignal().Sleep(kMirrorPollMs);
  }
}

}  // namespace

absl::StatusOr<std::string> SetUpMirror(const HostOptions& host, const std::string& disk,
                                        Remarks& remarks) {
  OPENEFS_ASSIGN_OR_RETURN(const auto roles, ReadHostRoles(host.config_dir));
  if (FindHostRole(roles, Role::kMetadata) == nullptr)
    return absl::FailedPreconditionError(host.config_dir + " has no metadata.yaml");
  HostRole metadata = *FindHostRole(roles, Role::kMetadata);
  OPENEFS_ASSIGN_OR_RETURN(
      pb::MetadataNodeStatus node,
      AskOwnNode(ConfigPath(host.config_dir, metadata.name), metadata.config.node_id));
  std::error_code unknown;
  const std::string canonical = std::filesystem::weakly_canonical(disk, unknown);
  OPENEFS_ASSIGN_OR_RETURN(const MirrorPlan plan,
                           PlanMirror(ObserveMirror(roles, std::move(node)),
                                      disk.empty() || unknown ? disk : canonical));
  metadata.config.mirror_dir = plan.directory;
  if (plan.configures) OPENEFS_RETURN_IF_ERROR(ConfigureMirror(host, metadata));
  if (plan.restarts) OPENEFS_RETURN_IF_ERROR(RestartRoles(host, {metadata}, remarks));
  OPENEFS_RETURN_IF_ERROR(AwaitMirror(host, metadata));
  return plan.directory;
}

}  // namespace openefs
