#include "control/api/efs/lifecycle.h"

#include "absl/strings/str_cat.h"
#include "control/api/efs/errors.h"

namespace openefs::control::efs {
namespace {

std::string RuleOf(const pb::LifecyclePolicy& policy, const std::string& transition) {
  if (transition == kToPrimary) return kAfterAccess;
  return AfterDays(transition == kToIa ? policy.ia_after_days() : policy.archive_after_days());
}

}  // namespace

std::string AfterDays(uint32_t days) {
  return absl::StrCat("AFTER_", days, days == 1 ? "_DAY" : "_DAYS");
}

boost::json::array DescribeLifecycle(const pb::EfsFileSystem& file_system) {
  boost::json::array policies;
  for (const std::string& transition : file_system.lifecycle_order()) {
    policies.push_back(
        boost::json::object{{transition, RuleOf(file_system.lifecycle(), transition)}});
  }
  return policies;
}

std::optional<ApiError> CheckLifecycle(const pb::EfsFileSystem& file_system) {
  const pb::LifecyclePolicy& policy = file_system.lifecycle();
  if (policy.archive_after_days() == 0) return std::nullopt;
  if (policy.archive_after_days() <= policy.ia_after_days()) {
    return BadRequest("TransitionToArchive must be later than TransitionToIA.");
  }
  if (file_system.throughput().mode() == pb::Throughput::ELASTIC) return std::nullopt;
  return BadRequest("A file system with TransitionToArchive must have ThroughputMode elastic.");
}

}  // namespace openefs::control::efs
