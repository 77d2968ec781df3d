// Single rules of security groups, which have ids.
#pragma once

#include <string>

#include "control/api/ec2/groups.h"
#include "control/api/ec2/items.h"

namespace openefs::control::ec2 {

// Follows from what the rule first allowed. It begins like the id of its group, behind "sgr-" and
// "sg-", so that the group is found by it.
std::string RuleId(const std::string& group, Side side, const Rule& rule);
inline constexpr size_t kGroupDigits = 9;  // of the 17

// Null: `rules` has none with this id.
Rule* FindRuleById(const std::string& group, Side side, const std::string& id, Rules* rules);
ApiError RuleNotFound(const std::string& id);

// The groups whose ids begin like that of the rule: mostly one.
std::vector<pb::EfsSecurityGroup> GroupsOfRuleId(const QueryCall& call, const std::string& id);

Item DescribeRule(const QueryCall& call, const pb::EfsSecurityGroup& group, Side side,
                  const Rule& rule);

}  // namespace openefs::control::ec2
