// Rules of security groups: which addresses may connect to which ports.
#pragma once

#include <string>
#include <variant>
#include <vector>

#include "control/api/protocol/query_call.h"
#include "proto/efs.pb.h"

namespace openefs::control::ec2 {

using Rule = pb::EfsSecurityGroup::Rule;
using Rules = google::protobuf::RepeatedPtrField<Rule>;

inline constexpr int kMaxRules = 60;  // of a side: EC2's quota

// The rules that a request names, each with one range of addresses or one security group.
// InvalidParameterValue: it names none, or something that is not offered.
std::variant<std::vector<Rule>, ApiError> ReadRules(const QueryCall& call);
// One rule, in the form that ModifySecurityGroupRules has.
std::variant<Rule, ApiError> ReadRuleUpdate(const Form& update);

// They allow the same; their descriptions may differ.
bool IsSame(const Rule& one, const Rule& other);

// As IpPermissions, where rules for the same ports are one.
std::string DescribeRules(const std::string& account, const Rules& rules);

// Every range of addresses to every port.
Rule RuleForAll();

}  // namespace openefs::control::ec2
