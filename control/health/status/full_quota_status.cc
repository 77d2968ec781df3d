#include "control/health/status/full_quota_status.h"

#include <algorithm>
#include <functional>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "common/return_if_error.h"
#include "control/file_systems/quotas/full_quotas.h"
#include "control/health/status/health_checks.h"
#include "control/health/status/phrases.h"
#include "metadata/client/each_record.h"
#include "proto/home_directories.pb.h"
#include "proto/home_directory_keys.h"

namespace openefs::control {
namespace {

constexpr size_t kMostFileSystemsWithFullQuotas = 5;  // in one sentence

class FillingQuotaSum {
 public:
  void Add(const std::string& account, const std::string& id, const std::string& name,
           const pb::FullQuotas::Level& level) {
    sum_.count += level.count();
    sum_.grown_ms = std::max(sum_.grown_ms, level.grown_ms());
    if (level.count() == 0) return;
    const auto append = [](std::string* text, const auto& each) { text->append(each.title()); };
    const uint32_t others = level.count() - static_cast<uint32_t>(level.examples_size());
    std::string text = absl::StrCat(absl::StrJoin(level.examples(), ", ", append),
                                    others == 0 ? "" : " and " + Counted(others, "other"), " in ",
                                    name.empty() ? id : name);
    std::string command =
        absl::StrCat("openefs quota list ", id, " --fullest 20", AccountOptionOf(account));
    latest_.emplace(level.grown_ms(), std::pair(std::move(text), std::move(command)));
    if (latest_.size() > kMostFileSystemsWithFullQuotas) {
      latest_.erase(std::prev(latest_.end()));
      has_more_ = true;
    }
  }

  FillingQuotas Finish() && {
    for (const auto& [grown_ms, each] : latest_) sum_.examples.push_back(each.first);
    if (has_more_) sum_.examples.emplace_back("more in other file systems");
    if (!latest_.empty()) sum_.list_command = latest_.begin()->second.second;
    return std::move(sum_);
  }

 private:
  FillingQuotas sum_;
  std::multimap<uint64_t, std::pair<std::string, std::string>, std::greater<>> latest_;
  bool has_more_ = false;
};

}  // namespace

absl::StatusOr<FullQuotaStatus> ReadFullQuotaStatus(metadata::RecordStore& records) {
  const std::string prefix = home_directory_keys::AllFullQuotas();
  FillingQuotaSum almost_full;
  FillingQuotaSum full;
  OPENEFS_RETURN_IF_ERROR(
      metadata::ForEachRecord(records, prefix, [&](const metadata::Record& record) {
        pb::FullQuotas quotas;
        if (!quotas.ParseFromString(record.value)) return absl::OkStatus();
        const std::pair<std::string, std::string> owner =
            absl::StrSplit(record.key.substr(prefix.size()), '/');
        almost_full.Add(owner.first, owner.second, quotas.name(), quotas.almost_full());
        full.Add(owner.first, owner.second, quotas.name(), quotas.full());
        return absl::OkStatus();
      }));
  return FullQuotaStatus{std::move(almost_full).Finish(), std::move(full).Finish()};
}

void HealthChecks::CheckFullQuotas() {
  const auto advise = [this](const FillingQuotas& quotas, const std::string& state,
                             const char* topic) {
    if (quotas.count == 0) return;
    Advise(absl::StrCat(Counted(quotas.count, "quota"), quotas.count == 1 ? " is " : " are ", state,
                        ": ", absl::StrJoin(quotas.examples, "; "), "."),
           {quotas.list_command, "then raise a limit, or have files removed"}, topic);
  };
  advise(seen_.homes.quotas.full, "full", kFullQuotasTopic);
  advise(seen_.homes.quotas.almost_full, absl::StrCat("over ", kAlmostFullQuotaPercent, "% full"),
         kAlmostFullQuotasTopic);
}

}  // namespace openefs::control
