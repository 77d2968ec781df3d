// A statement of a policy, as it is evaluated.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/policy/condition.h"
#include "common/policy/policy.h"

namespace openefs::policy {

// How a statement names somebody, from weak to strong.
enum class Named {
  kNot,
  kByAccount,    // leaves it to the account: a policy of his own has to allow it too
  kByArn,        // means him
  kAsEverybody,  // "*", which holds for who has not signed as well
};

struct Principals {
  bool everybody = false;
  std::vector<std::string> accounts;
  std::vector<std::string> arns;

  // `principal`: ARN, or empty for who has not signed.
  Named Name(const std::string& principal) const;
};

// Action or Resource; inverted: NotAction or NotResource.
struct Patterns {
  std::vector<std::string> patterns;
  bool inverted = false;

  bool Match(std::string_view text) const;
};

struct Statement {
  std::string name;  // for people: 'statement "ReadOnly"', 'statement 2'
  bool allows = false;
  Principals principals;
  Patterns actions;  // in lower case, as IAM does not tell cases of actions apart
  Patterns resources;
  std::vector<Condition> conditions;  // all of them have to hold
  // What cannot be evaluated, if anything. Such an Allow matches no request, and such a Deny
  // matches every request for its actions.
  std::string unsupported;

  // False if the statement is only about services or principals that do not exist here.
  bool MayApply() const;

  bool NamesIpv6Range() const;

  // kNot also if it is not about this request. A rule that was written for IPv4 admits no IPv6
  // client: for such a client, a condition with only IPv4 ranges fails in an Allow. In a Deny it
  // holds, unless some statement of the policy names an IPv6 range.
  Named Match(const Request& request, bool policy_names_ipv6) const;
};

}  // namespace openefs::policy
