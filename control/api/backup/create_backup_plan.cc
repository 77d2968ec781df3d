#include <string>

#include "control/api/backup/actions.h"
#include "control/api/backup/describe.h"
#include "control/api/backup/errors.h"
#include "control/api/backup/parse.h"
#include "control/api/backup/resources.h"
#include "control/api/backup/tags.h"
#include "control/backup/engine/stores.h"
#include "control/backup/service/record_keys.h"
#include "control/backup/service/recovery_points.h"

namespace openefs::control::backup {

ApiResult CreateBackupPlan(const Call& call) {
  constexpr size_t kMaxPlans = 300;  // AWS's quota
  const std::string plans = KeyOf(call, backup_keys::kPlans, "");
  const std::string token_key = TokenKey(call, "plan", "CreatorRequestId");
  if (const auto earlier =
          call.records.Find<pb::BackupPlan>(plans + call.records.FindText(token_key))) {
    return Reply(200, Describe(call, *earlier));
  }
  if (call.records.FindText(kCurrentBackupStore).empty()) return InvalidRequest(kNoBackupStore);
  if (!call.records.HasFewer(plans, kMaxPlans))
    return LimitExceeded(kMaxPlans, "backup plans per account");

  pb::BackupPlan plan;
  plan.set_account(call.caller.account);
  plan.set_id(call.fresh_id);
  plan.set_created_ms(NowMs(call));
  plan.set_request_id(call.input.Text("CreatorRequestId"));
  plan.set_token_key(token_key);
  if (auto error = ReadPlan(call, plan)) return *error;
  if (auto error = MergeTags(call, call.input.Map("BackupPlanTags"), *plan.mutable_tags()))
    return *error;
  StorePlan(call, plan);
  call.records.PutText(token_key, plan.id());
  return Reply(200, Describe(call, plan));
}

}  // namespace openefs::control::backup
