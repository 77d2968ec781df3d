#include "control/file_systems/quotas/default_quotas.h"

#include <utility>

#include "common/assign_or_return.h"
#include "common/restore_directory.h"
#include "common/return_if_error.h"
#include "common/text.h"
#include "control/core/records/draft.h"
#include "control/core/records/test_scale.h"
#include "control/file_systems/quotas/default_quota_rules.h"
#include "control/file_systems/quotas/quota_tags.h"
#include "metadata/client/refusal.h"
#include "proto/efs_keys.h"
#include "proto/home_directory_keys.h"

namespace openefs::control {
namespace {

constexpr int64_t kHomeWatchMs = 2'000;
constexpr size_t kListedEntriesPerMs = 2;
// Then the job counts, follows tags and exports usage before it goes on.
constexpr int64_t kApplyDefaultsMs = 3'000;
constexpr int kMaxNamedHomes = 5;

struct HomeQuota {
  pb::QuotaId id;
  pb::QuotaAmount limit;
  std::string source;
  std::string path;
};
using HomeQuotas = std::map<std::pair<int, uint64_t>, HomeQuota>;  // by kind and number

void AddHomeQuotas(const DefaultQuotaRule& rule, const HomeListing& listing, HomeQuotas& wanted) {
  const std::string source = SourceOfRule(rule);
  const std::string prefix = rule.path() == "/" ? "/" : rule.path() + "/";
  for (const HomeListing::Home& home : listing.homes) {
    // A home is often root's until it is handed over, and a quota would stop root everywhere.
    if (rule.by_owner() && home.owner == 0) continue;
    if (rule.path() == "/" && IsRestoreDirectory(home.name, home.owner)) continue;
    const pb::QuotaId id = rule.by_owner() ? MakeQuotaId(pb::QuotaId::USER, home.owner)
                                           : MakeQuotaId(pb::QuotaId::DIRECTORY, home.inode);
    HomeQuota& quota = wanted[{id.kind(), id.number()}];
    quota = {id, LowerLimit(quota.limit, LimitOfRule(rule)), source, prefix + home.name};
  }
}

}  // namespace

struct DefaultQuotaKeeper::Plan {
  std::vector<HomeQuota> puts;  // new quotas first, because their homes have no limit yet
  std::vector<pb::QuotaId> deletions;
  pb::DefaultQuotaGaps gaps;
};

bool DefaultQuotaKeeper::IsActive() const {
  return !file_system_.default_quotas().rules().empty() && !file_system_.replication_destination();
}

int64_t DefaultQuotaKeeper::PauseMs() const {
  size_t entries = 0;
  for (const auto& [path, listing] : listings_) entries += listing.entries;
  return ScaledWaitMs(kHomeWatchMs) + static_cast<int64_t>(entries / kListedEntriesPerMs);
}

absl::StatusOr<bool> DefaultQuotaKeeper::List(JobContext& context, bool with_owners) {
  bool has_changed = false;
  for (const DefaultQuotaRule& rule : file_system_.default_quotas().rules()) {
    OPENEFS_ASSIGN_OR_RETURN(
        const bool differs,
        UpdateHomeListing(context.metadata, context.signal, file_system_.fs_id(), rule.path(),
                          with_owners && rule.by_owner(), listings_[rule.path()]));
    has_changed |= differs;
  }
  return has_changed;
}

absl::Status DefaultQuotaKeeper::TellShards(JobContext& context) {
  OPENEFS_ASSIGN_OR_RETURN(const pb::PutDefaultQuotas defaults,
                           ResolveDefaultQuotas(context.metadata, file_system_, context.signal));
  if (told_to_shards_ == defaults.SerializeAsString()) return absl::OkStatus();
  told_to_shards_.reset();
  const absl::Status told =
      metadata::QuotaAdmin(&context.metadata, file_system_.fs_id(), context.signal)
          .PutDefaults(defaults);
  if (told.ok()) told_to_shards_ = defaults.SerializeAsString();
  // Until an upgrade is finalized, only this job gives quotas.
  return metadata::IsRefusedWith(told, {pb::FS_NOTSUPP}) ? absl::OkStatus() : told;
}

// For a quota that no listing asks for.
bool DefaultQuotaKeeper::IsAbandoned(const metadata::QuotaSummary& quota) const {
  if (!quota.record.source().starts_with(kDefaultQuotaKind)) return false;
  const DefaultQuotaRule* rule = RuleOfQuota(file_system_, quota.record);
  if (rule == nullptr || rule->by_owner() == quota.IsDirectory()) return true;
  const HomeListing& listing = listings_.at(rule->path());
  // Renaming the parent lifts no limit. A listing can miss a home that is being renamed.
  return listing.is_complete && (!quota.directory || quota.directory->parent() != listing.parent);
}

DefaultQuotaKeeper::Plan DefaultQuotaKeeper::MakePlan(
    const std::vector<metadata::QuotaSummary>& quotas) const {
  Plan plan;
  HomeQuotas wanted;
  for (const DefaultQuotaRule& rule : file_system_.default_quotas().rules()) {
    const HomeListing& listing = listings_.at(rule.path());
    AddHomeQuotas(rule, listing, wanted);
    if (listing.is_complete) continue;
    listing.parent == 0 ? plan.gaps.add_missing(rule.path()) : plan.gaps.add_crowded(rule.path());
  }
  std::vector<HomeQuota> outdated;
  for (const metadata::QuotaSummary& quota : quotas) {
    const auto home = wanted.extract({quota.id.kind(), quota.id.number()});
    if (home.empty()) {
      if (IsAbandoned(quota)) plan.deletions.push_back(quota.id);
      continue;
    }
    const pb::QuotaRecord& record = quota.record;
    const bool is_ours = quota.IsDeleting() || record.source().starts_with(kDefaultQuotaKind);
    const bool is_current = record.source() == home.mapped().source &&
                            IsSameAmount(record.limit(), home.mapped().limit);
    if (is_ours && !is_current) outdated.push_back(home.mapped());
  }
  for (auto& [key, home] : wanted) {
    if (quotas.size() + plan.puts.size() < kMaxQuotasOfRules) {
      plan.puts.push_back(std::move(home));
      continue;
    }
    plan.gaps.set_unlimited(plan.gaps.unlimited() + 1);
    if (plan.gaps.examples_size() < kMaxNamedHomes) plan.gaps.add_examples(ToValidUtf8(home.path));
  }
  plan.puts.insert(plan.puts.end(), outdated.begin(), outdated.end());
  return plan;
}

absl::StatusOr<bool> DefaultQuotaKeeper::Apply(JobContext& context,
                                               const std::vector<metadata::QuotaSummary>& quotas) {
  // A release without rules may have received quotas of rules with a backup or a replication.
  // Those quotas stay.
  if (!file_system_.has_default_quotas()) return false;
  if (file_system_.replication_destination()) {
    OPENEFS_RETURN_IF_ERROR(Report(context, {}));
    return false;
  }
  OPENEFS_RETURN_IF_ERROR(TellShards(context));
  OPENEFS_RETURN_IF_ERROR(List(context, /*with_owners=*/true).status());
  const Plan plan = MakePlan(quotas);
  OPENEFS_RETURN_IF_ERROR(Report(context, plan.gaps));
  metadata::QuotaAdmin admin(&context.metadata, file_system_.fs_id(), context.signal);
  const int64_t end_ms = context.clock.MonotonicMs() + kApplyDefaultsMs;
  bool has_changed = false;
  for (const HomeQuota& home : plan.puts) {
    const absl::Status put =
        admin.PutUnlessTaken(home.id, home.limit, home.source, kDefaultQuotaKind);
    if (absl::IsNotFound(put)) continue;  // the home has just been removed
    OPENEFS_RETURN_IF_ERROR(put);
    AdvanceQuotaBriefly(admin, home.id);
    has_changed = true;
    if (context.clock.MonotonicMs() >= end_ms) return true;
  }
  for (const pb::QuotaId& id : plan.deletions) {
    OPENEFS_RETURN_IF_ERROR(admin.DeleteUnlessTaken(id, kDefaultQuotaKind));
    AdvanceQuotaBriefly(admin, id);
    has_changed = true;
    if (context.clock.MonotonicMs() >= end_ms) return true;
  }
  return has_changed;
}

absl::Status DefaultQuotaKeeper::Report(JobContext& context, const pb::DefaultQuotaGaps& gaps) {
  const std::string value = gaps.SerializeAsString();
  if (reported_ == value) return absl::OkStatus();
  const std::string& account = file_system_.account();
  const std::string key = home_directory_keys::DefaultQuotaGaps(account, file_system_.id());
  metadata::RecordStore records(&context.metadata, context.signal);
  OPENEFS_RETURN_IF_ERROR(Decide(records, [&](Draft& draft) {
    // The deletion of the file system removes the record, which must not come back.
    if (draft.FindText(key) == value ||
        draft.FindText(efs_keys::FileSystem(account, file_system_.id())).empty())
      return false;
    value.empty() ? draft.Remove(key) : draft.PutText(key, value);
    return true;
  }));
  reported_ = value;
  return absl::OkStatus();
}

}  // namespace openefs::control
