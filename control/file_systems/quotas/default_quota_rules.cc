#include "control/file_systems/quotas/default_quota_rules.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/crc64.h"
#include "control/core/records/look_up_path.h"
#include "control/file_systems/quotas/quota_paths.h"

namespace openefs::control {

std::string NormalDirectoryPath(const std::string& path) {
  return "/" + absl::StrJoin(SplitPathIntoNames(path), "/");
}

bool AreValidDefaultQuotas(const pb::DefaultQuotas& defaults) {
  const auto fits = [](int64_t limit) { return limit >= 0 && limit <= kMaxQuotaLimit; };
  const auto is_valid = [&](const DefaultQuotaRule& rule) {
    return rule.path().size() <= kMaxDefaultQuotaPathBytes &&
           rule.path() == NormalDirectoryPath(rule.path()) && fits(rule.max_bytes()) &&
           fits(rule.max_files()) && AnyPositive(LimitOfRule(rule));
  };
  return defaults.rules_size() <= kMaxDefaultQuotas &&
         std::ranges::all_of(defaults.rules(), is_valid);
}

// A source is shorter than a path may be.
std::string SourceOfRule(const DefaultQuotaRule& rule) {
  return absl::StrCat(kDefaultQuotaKind, absl::Hex(Crc64(rule.path())));
}

pb::QuotaAmount LimitOfRule(const DefaultQuotaRule& rule) {
  return MakeAmount(rule.max_bytes(), rule.max_files());
}

absl::StatusOr<pb::PutDefaultQuotas> ResolveDefaultQuotas(
    metadata::MetadataClient& client, const pb::EfsFileSystem& file_system,
    const std::shared_ptr<StopSignal>& signal) {
  pb::PutDefaultQuotas resolved;
  for (const DefaultQuotaRule& rule : file_system.default_quotas().rules()) {
    const auto parent = FindLiveDirectory(client, file_system.fs_id(), rule.path(), signal);
    if (absl::IsNotFound(parent.status())) continue;
    if (!parent.ok()) return parent.status();
    pb::DefaultQuota& one = *resolved.add_defaults();
    one.set_parent(parent->file().inode());
    one.set_generation(parent->file().generation());
    *one.mutable_limit() = LimitOfRule(rule);
    one.set_source(SourceOfRule(rule));
    one.set_by_owner(rule.by_owner());
  }
  return resolved;
}

const DefaultQuotaRule* RuleOfQuota(const pb::EfsFileSystem& file_system,
                                    const pb::QuotaRecord& quota) {
  for (const DefaultQuotaRule& rule : file_system.default_quotas().rules()) {
    if (SourceOfRule(rule) == quota.source()) return &rule;
  }
  return nullptr;
}

absl::StatusOr<std::optional<DefaultQuotaRule>> FindRuleForDirectory(
    metadata::MetadataClient& client, const pb::EfsFileSystem& file_system,
    const metadata::QuotaSummary& quota) {
  for (const DefaultQuotaRule& rule : file_system.default_quotas().rules()) {
    if (rule.by_owner() || !quota.directory.has_value()) continue;
    const auto parent = FindQuotaOfPath(client, file_system.fs_id(), rule.path());
    if (absl::IsNotFound(parent.status())) continue;
    if (!parent.ok()) return parent.status();
    const InodeId inode = parent->kind() == pb::QuotaId::DIRECTORY ? parent->number() : kRootInode;
    if (inode == quota.directory->parent()) return std::optional(rule);
  }
  return std::optional<DefaultQuotaRule>();
}

}  // namespace openefs::control
