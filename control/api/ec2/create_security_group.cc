#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "control/api/ec2/actions.h"
#include "control/api/ec2/group_tags.h"
#include "control/api/ec2/groups.h"
#include "control/core/resources/security_groups.h"
#include "control/web/http/xml.h"
#include "proto/efs_keys.h"

namespace openefs::control::ec2 {
namespace {

constexpr uint32_t kMaxSecurityGroups = 2'500;  // of an account: EC2's quota
constexpr size_t kMaxText = 255;

ApiError Invalid(const std::string& message) { return {400, "InvalidParameterValue", message, {}}; }

// Of names and descriptions.
bool IsText(const std::string& text) {
  return !text.empty() && text.size() <= kMaxText &&
         std::all_of(text.begin(), text.end(), [](char c) { return c >= ' ' && c <= '~'; });
}

std::optional<ApiError> CheckForm(const QueryCall& call) {
  const std::string name = call.form.Text("GroupName");
  if (!IsText(name) || absl::StartsWith(name, "sg-") || name == kDefaultSecurityGroup) {
    return Invalid(
        "GroupName must be 1 to 255 characters of ASCII, not begin with sg- and not be "
        "default");
  }
  if (!IsText(call.form.Text("GroupDescription"))) {
    return Invalid("GroupDescription must be 1 to 255 characters of ASCII");
  }
  const std::string vpc = call.form.Text("VpcId");
  if (vpc.empty() || vpc == call.services.network.vpc) return std::nullopt;
  return ApiError{400, "InvalidVpcID.NotFound", "The vpc ID '" + vpc + "' does not exist", {}};
}

std::optional<ApiError> CheckNew(const QueryCall& call, const std::string& name) {
  const std::string& account = call.caller.account;
  if (!call.records.FindText(efs_keys::SecurityGroupName(account, name)).empty()) {
    return ApiError{400,
                    "InvalidGroup.Duplicate",
                    "The security group '" + name + "' already exists for VPC '" +
                        call.services.network.vpc + "'",
                    {}};
  }
  if (call.records.HasFewer(efs_keys::SecurityGroupNames(account), kMaxSecurityGroups)) {
    return std::nullopt;
  }
  return ApiError{400,
                  "SecurityGroupLimitExceeded",
                  absl::StrCat("An account has at most ", kMaxSecurityGroups, " security groups"),
                  {}};
}

}  // namespace

QueryResult CreateSecurityGroup(const QueryCall& call) {
  if (auto error = CheckForm(call)) return *error;
  const std::string& account = call.caller.account;
  const std::string name = call.form.Text("GroupName");
  if (auto error = CheckNew(call, name)) return *error;
  pb::EfsSecurityGroup group;
  group.set_id("sg-" + call.fresh_id);
  group.set_account(account);
  group.set_name(name);
  group.set_description(call.form.Text("GroupDescription"));
  if (auto error = AddTags(call, SpecifiedTags(call.form), group.mutable_tags())) return *error;
  call.records.Create(efs_keys::SecurityGroup(account, group.id()), group);
  call.records.PutText(efs_keys::SecurityGroupName(account, name), group.id());
  Item tags;
  tags.AddTags(group.tags());
  return XmlText("return", "true") + XmlText("groupId", group.id()) +
         XmlText("securityGroupArn", GroupArn(call, group.id())) + tags.xml();
}

}  // namespace openefs::control::ec2
