#include <algorithm>

#include "control/api/ec2/actions.h"
#include "control/api/ec2/groups.h"
#include "control/core/resources/security_groups.h"
#include "control/web/http/xml.h"
#include "proto/efs_keys.h"

namespace openefs::control::ec2 {
namespace {

QueryResult Done(const std::string& id) {
  return XmlText("return", "true") + XmlText("groupId", id);
}

}  // namespace

QueryResult DeleteSecurityGroup(const QueryCall& call) {
  const auto found = FindGroup(call);
  if (const auto* error = std::get_if<ApiError>(&found)) {
    return call.records.again() ? Done(call.form.Text("GroupId")) : QueryResult(*error);
  }
  const auto& group = std::get<pb::EfsSecurityGroup>(found);
  if (group.name() == kDefaultSecurityGroup) {
    return ApiError{
        400,
        "CannotDelete",
        "the specified group: \"" + group.id() + "\" name: \"default\" cannot be deleted by a user",
        {}};
  }
  if (!RemoveUnusedSecurityGroup(call.records, group)) {
    return ApiError{
        400, "DependencyViolation", "resource " + group.id() + " has a dependent object", {}};
  }
  return Done(group.id());
}

}  // namespace openefs::control::ec2
