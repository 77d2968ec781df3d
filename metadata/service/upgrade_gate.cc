#include "metadata/service/upgrade_gate.h"

#include <algorithm>

#include "metadata/contract/served_rules.h"
#include "metadata/rules.h"

namespace openefs::metadata {
namespace {

bool IsNeededForUpgrade(const pb::Operation& operation, uint32_t rules) {
  switch (operation.kind_case()) {
    case pb::Operation::kGetClusterState:
    case pb::Operation::kRegisterDataNode:
    case pb::Operation::kDataNodeHeartbeat:
    case pb::Operation::kFrontEndHeartbeat:
    case pb::Operation::kListFrontEnds:
    case pb::Operation::kListRepairs:
    case pb::Operation::kReadRecords:
    case pb::Operation::kListRecordChanges:
    case pb::Operation::kChangeRecords:
    case pb::Operation::kRaiseRules:
      return true;
    case pb::Operation::kAcquireJobLease:
      return operation.acquire_job_lease().job() == kFinalizeUpgradeJob;
    case pb::Operation::kPutAuditEvent:  // a replica of an earlier release could not apply it
      return rules >= kRulesAuditLog;
    default:
      return false;
  }
}

}  // namespace

std::optional<GateAnswer> AnswerAtUpgradeGate(const pb::SegmentRequest& request, uint32_t rules) {
  if (rules >= kOldestServedRules) return std::nullopt;
  const auto& operations = request.operations();
  if (operations.empty() || request.has_slot()) return absl::UnavailableError(kAwaitsFinalization);
  const auto is_needed = [rules](const auto& each) { return IsNeededForUpgrade(each, rules); };
  if (std::ranges::all_of(operations, is_needed)) return std::nullopt;
  if (!std::ranges::all_of(operations, &pb::Operation::has_acquire_job_lease))
    return absl::UnavailableError(kAwaitsFinalization);
  auto taken = std::make_unique<pb::SegmentResponse>();
  while (taken->results_size() < operations.size()) taken->add_results()->mutable_job_lease();
  return taken;
}

}  // namespace openefs::metadata
