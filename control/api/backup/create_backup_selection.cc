#include <cstdint>
#include <string>

#include "control/api/backup/actions.h"
#include "control/api/backup/describe.h"
#include "control/api/backup/errors.h"
#include "control/api/backup/parse.h"
#include "control/api/backup/resources.h"
#include "control/backup/service/record_keys.h"

namespace openefs::control::backup {

ApiResult CreateBackupSelection(const Call& call) {
  constexpr uint32_t kMaxSelections = 100;  // AWS's quota
  auto plan = FindPlan(call);
  if (!plan) return NotFound("Backup plan", call.input.Text("BackupPlanId"));
  const std::string selections = KeyOf(call, backup_keys::kSelections, plan->id(), "");
  const std::string token_key = TokenKey(call, plan->id(), "CreatorRequestId");
  if (const auto earlier =
          call.records.Find<pb::BackupSelection>(selections + call.records.FindText(token_key))) {
    return Reply(200, Describe(call, *earlier));
  }
  if (plan->selections() >= kMaxSelections)
    return LimitExceeded(kMaxSelections, "selections per backup plan");

  pb::BackupSelection selection = ReadSelection(call.input.Part("BackupSelection"));
  if (selection.resources().empty() && selection.any_of().empty() && selection.all_of().empty()) {
    return InvalidParameter("BackupSelection needs Resources, ListOfTags or Conditions.");
  }
  selection.set_plan(plan->id());
  selection.set_id(call.fresh_id);
  selection.set_created_ms(NowMs(call));
  selection.set_request_id(call.input.Text("CreatorRequestId"));
  selection.set_token_key(token_key);
  call.records.Put(selections + selection.id(), selection);
  call.records.PutText(token_key, selection.id());
  plan->set_selections(plan->selections() + 1);
  StorePlan(call, *plan);
  return Reply(200, Describe(call, selection));
}

}  // namespace openefs::control::backup
