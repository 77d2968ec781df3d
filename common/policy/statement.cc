#include "common/policy/statement.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "common/policy/actions.h"
#include "common/policy/arn.h"
#include "common/policy/wildcard.h"

namespace openefs::policy {
namespace {

bool Contains(const std::vector<std::string>& list, std::string_view text) {
  return std::find(list.begin(), list.end(), text) != list.end();
}

}  // namespace

Named Principals::Name(const std::string& principal) const {
  if (everybody) return Named::kAsEverybody;
  if (principal.empty()) return Named::kNot;
  if (Contains(arns, principal)) return Named::kByArn;
  return Contains(accounts, AccountOf(principal)) ? Named::kByAccount : Named::kNot;
}

bool Patterns::Match(std::string_view text) const { return MatchesAny(patterns, text) != inverted; }

bool Statement::MayApply() const {
  if (!principals.everybody && principals.accounts.empty() && principals.arns.empty()) return false;
  return actions.inverted ||
         std::any_of(actions.patterns.begin(), actions.patterns.end(), MeansOwnService);
}

bool Statement::NamesIpv6Range() const {
  return std::ranges::any_of(conditions, &Condition::NamesIpv6Range);
}

Named Statement::Match(const Request& request, bool policy_names_ipv6) const {
  const Named named = principals.Name(request.principal);
  if (!unsupported.empty()) {
    return !allows && actions.Match(absl::AsciiStrToLower(request.action)) ? named : Named::kNot;
  }
  const auto holds = [&](const Condition& condition) {
    if (request.is_missing && condition.TestsResourceTag()) return allows;
    if (condition.MissesFamilyOf(request) && (allows || !policy_names_ipv6)) return !allows;
    return condition.Holds(request).value_or(!allows);
  };
  const bool about_it =
      named != Named::kNot && actions.Match(absl::AsciiStrToLower(request.action)) &&
      resources.Match(request.resource) && std::all_of(conditions.begin(), conditions.end(), holds);
  return about_it ? named : Named::kNot;
}

}  // namespace openefs::policy
