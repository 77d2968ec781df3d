#include <boost/json/array.hpp>
#include <string>
#include <utility>

#include "control/api/backup/actions.h"
#include "control/api/backup/describe.h"
#include "control/api/backup/errors.h"
#include "control/api/backup/parse.h"
#include "control/api/backup/resources.h"
#include "control/backup/service/record_keys.h"

namespace openefs::control::backup {
namespace {

boost::json::object SelectionDocument(const pb::BackupSelection& selection) {
  boost::json::array tags;
  for (const auto& tag : selection.any_of()) {
    tags.push_back({{"ConditionType", "STRINGEQUALS"},
                    {"ConditionKey", tag.key()},
                    {"ConditionValue", tag.value()}});
  }
  boost::json::object conditions;
  for (const ConditionOperator& how : kConditionOperators) {
    boost::json::array& list = conditions[how.name].emplace_array();
    for (const auto& tag : selection.all_of()) {
      if (tag.like() != how.like || tag.negated() != how.negated) continue;
      list.push_back({{"ConditionKey", tag.key()}, {"ConditionValue", tag.value()}});
    }
  }
  const auto list_of = [](const auto& arns) {
    return boost::json::array(arns.begin(), arns.end());
  };
  return {{"SelectionName", selection.name()},
          {"IamRoleArn", selection.role()},
          {"Resources", list_of(selection.resources())},
          {"NotResources", list_of(selection.not_resources())},
          {"ListOfTags", std::move(tags)},
          {"Conditions", std::move(conditions)}};
}

}  // namespace

ApiResult GetBackupSelection(const Call& call) {
  const auto plan = FindPlan(call);
  if (!plan) return NotFound("Backup plan", call.input.Text("BackupPlanId"));
  const std::string id = call.input.Text("SelectionId");
  const std::string key = KeyOf(call, backup_keys::kSelections, plan->id(), id);
  const auto selection = call.records.Find<pb::BackupSelection>(key);
  if (!selection) return NotFound("Backup selection", id);
  boost::json::object body = Describe(call, *selection);
  body["BackupSelection"] = SelectionDocument(*selection);
  return Reply(200, std::move(body));
}

}  // namespace openefs::control::backup
