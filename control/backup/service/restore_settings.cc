#include "control/backup/service/restore_settings.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/str_replace.h"
#include "common/assign_or_return.h"
#include "common/crypto/sha256.h"
#include "control/cluster/groups/group_choice.h"
#include "control/core/resources/access_rules.h"
#include "control/core/resources/client_networks.h"
#include "metadata/client/admission.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

// Each takes three of the 64 changes that a transaction may have.
constexpr int kAccessPointsPerTransaction = 16;

std::string RestoredAccessPointId(const pb::BackupJob& job, const std::string& original) {
  constexpr size_t kDigits = 17;
  return "fsap-" + Sha256Hex(job.id() + original).substr(0, kDigits);
}

// Their paths exist only if the files return to the root.
bool RestoresAccessPoints(const pb::BackupJob& job) { return job.restore().directory().empty(); }

std::map<std::string, std::string> RestoredAccessPointIds(const pb::BackupManifest& manifest,
                                                          const pb::BackupJob& job) {
  std::map<std::string, std::string> renamed;
  for (const pb::EfsAccessPoint& access_point : manifest.access_points()) {
    renamed[access_point.id()] = RestoredAccessPointId(job, access_point.id());
  }
  return renamed;
}

std::string RestoredPolicy(const pb::BackupManifest& manifest, const pb::BackupJob& job,
                           const std::string& region) {
  const pb::RecoveryPoint& point = job.restore().point();
  auto renamed = RestoredAccessPointIds(manifest, job);
  renamed[point.source().id()] = job.file_system();
  renamed[":elasticfilesystem:" + point.source_region() + ":"] =
      ":elasticfilesystem:" + region + ":";
  return absl::StrReplaceAll(manifest.file_system().policy(), renamed);
}

void RestoreFileSystemTags(const pb::EfsFileSystem& source, pb::EfsFileSystem& file_system) {
  for (const pb::EfsTag& tag : source.tags()) {
    if (tag.key() == kShardsTag || tag.key() == kReplicasTag) continue;  // set at creation
    if (std::ranges::count(file_system.tags(), tag.key(), &pb::EfsTag::key) == 0)
      *file_system.add_tags() = tag;
  }
}

}  // namespace

bool RestoreNextAccessPoints(Draft& draft, const pb::BackupManifest& manifest, pb::BackupJob& job,
                             pb::EfsFileSystem& file_system) {
  const auto first = static_cast<int>(job.restore().access_points());
  const int end = std::min(first + kAccessPointsPerTransaction, manifest.access_points_size());
  if (!RestoresAccessPoints(job) || first >= end) return false;
  const auto& rates = manifest.file_system().access_point_rates();
  for (int i = first; i < end; ++i) {
    pb::EfsAccessPoint access_point = manifest.access_points(i);
    const std::string id = RestoredAccessPointId(job, access_point.id());
    if (rates.contains(access_point.id()))
      (*file_system.mutable_access_point_rates())[id] = rates.at(access_point.id());
    access_point.set_id(id);
    access_point.set_client_token(id);
    access_point.set_account(job.account());
    access_point.set_file_system(file_system.id());
    access_point.set_created_ms(file_system.created_ms());
    access_point.clear_mount_targets();
    const std::string key = efs_keys::AccessPoint(job.account(), id);
    draft.Put(key, access_point);
    draft.PutText(efs_keys::AccessPointOf(file_system.id(), id), key);
    draft.PutText(efs_keys::ClientToken(job.account(), id), id);
    file_system.set_access_points(file_system.access_points() + 1);
  }
  job.mutable_restore()->set_access_points(end);
  return true;
}

void RestoreFileSystemSettings(const pb::BackupManifest& manifest, const pb::BackupJob& job,
                               const std::string& region, pb::EfsFileSystem& file_system) {
  const pb::EfsFileSystem& source = manifest.file_system();
  file_system.set_policy(RestoredPolicy(manifest, job, region));
  if (job.restore().copy_tags()) RestoreFileSystemTags(source, file_system);
  if (source.has_lifecycle()) *file_system.mutable_lifecycle() = source.lifecycle();
  *file_system.mutable_lifecycle_order() = source.lifecycle_order();
  file_system.set_automatic_backups(source.automatic_backups());
  file_system.set_backup_choice(source.backup_choice());
  file_system.set_user_groups(source.user_groups());
  if (source.has_default_quotas() && job.restore().directory().empty())
    *file_system.mutable_default_quotas() = source.default_quotas();

  pb::Throughput& throughput = *file_system.mutable_throughput();
  throughput = source.throughput();
  // An administrator grants a guaranteed rate, so a tenant must not multiply it by restoring.
  if (throughput.has_rates()) throughput.mutable_rates()->clear_guaranteed();
  if (file_system.shards() != 0 && throughput.mode() == pb::Throughput::ELASTIC) {
    throughput.set_mode(pb::Throughput::BURSTING);  // Max I/O has no elastic mode
  }
}

absl::Status RecordAccessRules(metadata::RecordStore& records, pb::BackupManifest& manifest) {
  pb::InheritedAccess access;
  access.set_source(manifest.file_system().id());
  OPENEFS_ASSIGN_OR_RETURN(*access.mutable_rules(),
                           ReadAccessRules(records, manifest.file_system()));
  *manifest.mutable_file_system()->mutable_inherited_access() = std::move(access);
  return absl::OkStatus();
}

absl::Status RestoreAccessRules(metadata::RecordStore& records, Draft& draft,
                                const pb::BackupManifest& manifest, const pb::BackupJob& job,
                                pb::EfsFileSystem& file_system) {
  const pb::EfsFileSystem& saved = manifest.file_system();
  auto source = draft.Find<pb::EfsFileSystem>(efs_keys::FileSystem(saved.account(), saved.id()));
  if (source && source->state() == pb::EFS_DELETING) source.reset();
  pb::AccessRules rules = saved.inherited_access().rules();
  if (saved.inherited_access().source() != saved.id()) {
    // Release 7d5d84a7 saved only the policy. Without the source, nobody is known to be admitted.
    rules = PolicyRulesOf(saved, job.restore().point().source_region());
    for (const IpFamily family : kIpFamilies) {
      if (source) metadata::AdmitAll(family, rules);
    }
  }
  if (source) {
    OPENEFS_ASSIGN_OR_RETURN(const pb::AccessRules present, ReadAccessRules(records, *source));
    rules = IntersectAccessRules(rules, present, ReadClientNetworks(draft));
  }
  const auto renamed = RestoredAccessPointIds(manifest, job);
  for (auto& each : *rules.mutable_policies()) absl::StrReplaceAll(renamed, each.mutable_text());
  InheritAccessRules(draft, saved.id(), std::move(rules), file_system);
  return absl::OkStatus();
}

}  // namespace openefs::control
