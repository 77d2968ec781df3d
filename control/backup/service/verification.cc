#include "control/backup/service/verification.h"

#include <string>

#include "absl/strings/numbers.h"

namespace openefs::control {
namespace {

constexpr char kVerifyDaysKey[] = "backup-verify-days";
constexpr uint32_t kDefaultVerifyDays = 30;

}  // namespace

uint32_t FindVerifyDays(Draft& draft) {
  uint32_t days = 0;
  return absl::SimpleAtoi(draft.FindText(kVerifyDaysKey), &days) ? days : kDefaultVerifyDays;
}

void SetVerifyDays(Draft& draft, uint32_t days) {
  draft.PutText(kVerifyDaysKey, std::to_string(days));
}

bool RequestVerification(Draft& draft, const BackupSeries& series, uint64_t now_ms) {
  const std::string key = series.Key(backup_keys::kVerifications);
  auto pass = draft.Find<pb::BackupVerification>(key).value_or(pb::BackupVerification());
  if (pass.start_ms() != 0 && pass.start_ms() <= now_ms) return false;
  pass.set_start_ms(now_ms);
  draft.Put(key, pass);
  return true;
}

}  // namespace openefs::control
