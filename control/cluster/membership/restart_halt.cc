#include "control/cluster/membership/restart_halt.h"

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "control/core/records/draft.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

// Any role may have written it.
constexpr size_t kMaxTextBytes = 200;

// "10.0.1.11 frontend"
bool IsOf(const std::string& text, const std::string& host) {
  return absl::StartsWith(text, host + " ");
}

}  // namespace

absl::Status HaltRestarts(metadata::RecordStore& records, const std::string& host,
                          const std::string& role) {
  return Decide(records, [&](Draft& draft) {
    // Whoever was first is still to be looked after.
    if (!draft.FindText(efs_keys::HaltedRestart()).empty()) return false;
    draft.PutText(efs_keys::HaltedRestart(), absl::StrCat(host, " ", role));
    return true;
  });
}

absl::Status ResumeRestarts(metadata::RecordStore& records, const std::string& host) {
  return Decide(records, [&](Draft& draft) {
    if (!IsOf(draft.FindText(efs_keys::HaltedRestart()), host)) return false;
    draft.Remove(efs_keys::HaltedRestart());
    return true;
  });
}

absl::StatusOr<std::string> FindHaltedRestart(metadata::RecordStore& records,
                                              const std::string& host) {
  const auto record = records.Read(efs_keys::HaltedRestart());
  if (!record.ok()) return record.status();
  if (record->revision == 0 || IsOf(record->value, host)) return std::string();
  return absl::StrCat(absl::CEscape(record->value.substr(0, kMaxTextBytes)),
                      " did not come back after its restart");
}

}  // namespace openefs::control
