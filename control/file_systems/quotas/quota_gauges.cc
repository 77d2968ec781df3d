#include "control/file_systems/quotas/quota_gauges.h"

#include "control/file_systems/quotas/quota_text.h"

namespace openefs::control {
namespace {

// Longer than a round that waits for a silent shard.
constexpr int64_t kQuotaGaugesShownMs = 30'000;

std::vector<metrics::GaugeTable::Column> QuotaColumns(const std::string& file_system) {
  const metrics::Labels labels = {{"file_system", file_system}};
  return {{"openefs_quota_used_bytes", "Bytes that count against a quota", labels},
          {"openefs_quota_limit_bytes", "Byte limit of a quota", labels},
          {"openefs_quota_used_files", "Files and directories that count against a quota", labels},
          {"openefs_quota_limit_files", "File limit of a quota", labels}};
}

std::optional<double> LimitCell(int64_t limit) {
  return limit == 0 ? std::nullopt : std::optional(static_cast<double>(limit));
}

}  // namespace

QuotaGauges::QuotaGauges(const std::string& file_system)
    : table_("quota", QuotaColumns(file_system)) {}

void QuotaGauges::KeepShown() { table_.ShowForMs(kQuotaGaugesShownMs); }

void QuotaGauges::Set(const std::vector<metadata::QuotaSummary>& quotas) {
  KeepShown();
  std::set<std::string> gone = std::exchange(names_, {});
  for (const metadata::QuotaSummary& quota : quotas) {
    std::string name = QuotaIdText(quota.id);
    const pb::QuotaAmount& limit = quota.record.limit();
    table_.Set(name, {static_cast<double>(quota.used.bytes()), LimitCell(limit.bytes()),
                      static_cast<double>(quota.used.files()), LimitCell(limit.files())});
    gone.erase(name);
    names_.insert(std::move(name));
  }
  for (const std::string& name : gone) table_.Remove(name);
}

}  // namespace openefs::control
