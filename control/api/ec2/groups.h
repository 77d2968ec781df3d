// Security groups as EC2's requests name and its answers describe them.
#pragma once

#include <string>
#include <variant>
#include <vector>

#include "control/api/ec2/items.h"
#include "control/api/ec2/rules.h"
#include "control/api/protocol/query_call.h"
#include "proto/efs.pb.h"

namespace openefs::control::ec2 {

// A group has rules for what may come in and for what may go out. The latter stop nothing here: a
// mount target only answers whom it has let in, and answers always pass. They are kept because
// Terraform compares them with its configuration.
enum class Side { kIngress, kEgress };

// Of the request's `GroupId` or `GroupName`. InvalidGroup.NotFound, MissingParameter.
std::variant<pb::EfsSecurityGroup, ApiError> FindGroup(const QueryCall& call);
ApiError GroupNotFound(const std::string& id_or_name);
// Empty: there is none with this name.
std::string GroupIdOf(const QueryCall& call, const std::string& name);
// `resource`: "vpc/vpc-0123456789abcdef0".
std::string Ec2Arn(const Network& network, const std::string& account, const std::string& resource);
std::string GroupArn(const QueryCall& call, const std::string& id);

// A page of the account's groups, as the request's `MaxResults` and `NextToken` say.
struct GroupPage {
  std::vector<pb::EfsSecurityGroup> groups;
  std::string next;  // empty: it was the last
};
GroupPage ListGroups(const QueryCall& call);

// The rules of both sides, in the order of `groups`.
struct BothSides {
  Rules ingress;
  Rules egress;
};
std::vector<BothSides> RulesOf(const QueryCall& call,
                               const std::vector<pb::EfsSecurityGroup>& groups);

// For a change of one of them.
Rules FindRules(const QueryCall& call, const pb::EfsSecurityGroup& group, Side side);
void StoreRules(const QueryCall& call, pb::EfsSecurityGroup group, Side side, const Rules& rules);

}  // namespace openefs::control::ec2
