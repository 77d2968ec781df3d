// Conditions of a statement: operators, the keys that they ask about, and how they are evaluated.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/policy/policy.h"

namespace openefs::policy {

struct ConditionKey;
struct ConditionOperator;

class Condition {
 public:
  // `name` and `key` as a policy has them: "BoolIfExists", "aws:SecureTransport". One of `values`
  // is enough. UNIMPLEMENTED names an unknown operator or key. INVALID_ARGUMENT names an operator
  // that does not fit the key, or a value that the operator cannot compare with.
  static absl::StatusOr<Condition> Make(const std::string& name, const std::string& key,
                                        const std::vector<std::string>& values);

  // Nothing: the values of the request are too large to be compared.
  std::optional<bool> Holds(const Request& request) const;

  bool TestsResourceTag() const;

  // Of IpAddress and NotIpAddress; false for other operators.
  bool NamesIpv6Range() const { return names_ipv6_; }
  // Whether it compares an IPv6 client's address with IPv4 ranges alone.
  bool MissesFamilyOf(const Request& request) const;

 private:
  enum class Quantifier { kNone, kAnyValue, kAllValues };

  std::vector<std::string> ValuesOf(const Request& request) const;

  const ConditionOperator* operator_ = nullptr;
  const ConditionKey* key_ = nullptr;
  std::string key_name_;  // in lower case
  Quantifier quantifier_ = Quantifier::kNone;
  bool if_exists_ = false;
  bool names_ipv6_ = false;
  std::vector<std::function<bool(const std::string&)>> tests_;  // one for each value
};

}  // namespace openefs::policy
