#include "control/health/status/home_directory_status.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/file_systems/quotas/default_quota_rules.h"
#include "control/file_systems/quotas/home_listing.h"
#include "control/health/status/health_checks.h"
#include "control/health/status/phrases.h"
#include "metadata/client/each_record.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"
#include "proto/home_directories.pb.h"
#include "proto/home_directory_keys.h"

namespace openefs::control {
namespace {

constexpr uint64_t kFreshUploadMs = uint64_t{24} * 60 * 60 * 1'000;
constexpr uint32_t kMostReportedGaps = 8;

// Reads one page. An account with more file systems is taken to use its table.
absl::StatusOr<bool> MayUseUserGroups(metadata::RecordStore& records, const std::string& account) {
  constexpr uint32_t kFileSystemsRead = 1'000;
  OPENEFS_ASSIGN_OR_RETURN(const auto page,
                           records.List(efs_keys::FileSystems(account), "", kFileSystemsRead));
  return !page.end || std::ranges::any_of(page.records, [](const metadata::Record& record) {
    pb::EfsFileSystem file_system;
    return file_system.ParseFromString(record.value) && file_system.user_groups();
  });
}

std::vector<std::string> SentencesOfGaps(const std::string& id, const pb::DefaultQuotaGaps& gaps) {
  std::vector<std::string> sentences;
  if (gaps.unlimited() > 0) {
    const bool names_all = gaps.unlimited() == static_cast<uint32_t>(gaps.examples_size());
    sentences.push_back(absl::StrCat(
        id, " has reached the ", kMaxQuotasOfRules, " quotas up to which defaults apply, so ",
        Counted(gaps.unlimited(), "home"), gaps.unlimited() == 1 ? " has" : " have",
        " no limit: ", absl::StrJoin(gaps.examples(), ", "), names_all ? "." : " and others."));
  }
  for (const std::string& path : gaps.crowded()) {
    sentences.push_back(absl::StrCat("The default quota of ", path, " in ", id,
                                     " applies only to the first ", kMaxListedEntries,
                                     " entries there."));
  }
  for (const std::string& path : gaps.missing()) {
    sentences.push_back(
        absl::StrCat(id, " has a default quota for ", path, ", but no such directory."));
  }
  return sentences;
}

}  // namespace

absl::StatusOr<HomeDirectoryStatus> ReadHomeDirectoryStatus(metadata::RecordStore& records,
                                                            uint64_t now_ms) {
  HomeDirectoryStatus status;
  const std::string tables = home_directory_keys::UserGroupTables();
  const auto check_age = [&](const metadata::Record& record) -> absl::Status {
    pb::UserGroupTable table;
    // Without a time, the first upload is still running.
    if (!table.ParseFromString(record.value) || table.uploaded_ms() == 0 ||
        table.uploaded_ms() + kFreshUploadMs >= now_ms)
      return absl::OkStatus();
    const std::string account = record.key.substr(tables.size());
    OPENEFS_ASSIGN_OR_RETURN(const bool is_used, MayUseUserGroups(records, account));
    if (is_used) status.stale_tables[account] = now_ms - table.uploaded_ms();
    return absl::OkStatus();
  };
  OPENEFS_RETURN_IF_ERROR(metadata::ForEachRecord(records, tables, check_age));
  const std::string gaps = home_directory_keys::AllDefaultQuotaGaps();
  OPENEFS_ASSIGN_OR_RETURN(const auto page, records.List(gaps, "", kMostReportedGaps));
  for (const metadata::Record& record : page.records) {
    const std::pair<std::string, std::string> account_and_id =
        absl::StrSplit(record.key.substr(gaps.size()), '/');
    status.quota_gaps[account_and_id.second] = {account_and_id.first, record.value};
  }
  OPENEFS_ASSIGN_OR_RETURN(status.quotas, ReadFullQuotaStatus(records));
  return status;
}

void HealthChecks::CheckHomeDirectories() {
  for (const auto& [account, age_ms] : seen_.homes.stale_tables) {
    Advise(absl::StrCat("The user groups of account ", account, " were last uploaded ",
                        Counted(age_ms / kFreshUploadMs, "day"),
                        " ago, so users keep groups that they have left since."),
           {"openefs user-groups set" + AccountOptionOf(account),
            "with your usual options, on a host that knows all users; also check its timer"},
           "user-groups/" + account);
  }
  for (const auto& [id, gap] : seen_.homes.quota_gaps) {
    pb::DefaultQuotaGaps gaps;
    if (!gaps.ParseFromString(gap.record)) continue;
    Advise(absl::StrJoin(SentencesOfGaps(id, gaps), " "),
           {absl::StrCat("openefs quota list ", id, " --defaults", AccountOptionOf(gap.account)),
            gaps.missing().empty() ? "then move some homes to another file system"
                                   : "then create the directory, or delete its default quota"},
           "default-quotas/" + id);
  }
}

}  // namespace openefs::control
