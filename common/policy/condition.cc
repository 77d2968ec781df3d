#include "common/policy/condition.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/strip.h"
#include "common/ip_range.h"
#include "common/policy/arn.h"
#include "common/policy/context.h"
#include "common/policy/wildcard.h"

namespace openefs::policy {
namespace {

enum class Type { kBool, kIp, kText };

// Bounds the work of one condition. Fifty tag keys of the greatest length fit.
constexpr size_t kMaxComparedBytes = size_t{32} << 10;

using Test = std::function<bool(const std::string& actual)>;

// ---- What a value is compared with. Nothing if it has not the form that this needs.

std::optional<Test> IsBool(const std::string& wanted) {
  const std::string lower = absl::AsciiStrToLower(wanted);
  if (lower != "true" && lower != "false") return std::nullopt;
  return [lower](const std::string& actual) { return actual == lower; };
}

std::optional<Test> Equals(const std::string& wanted) {
  return [wanted](const std::string& actual) { return actual == wanted; };
}

std::optional<Test> EqualsIgnoringCase(const std::string& wanted) {
  return [wanted](const std::string& actual) { return absl::EqualsIgnoreCase(actual, wanted); };
}

std::optional<Test> IsLike(const std::string& wanted) {
  return [wanted](const std::string& actual) { return MatchesWildcard(wanted, actual); };
}

// Part by part, so that a '*' does not reach over a colon.
std::optional<Test> IsArnLike(const std::string& wanted) {
  if (!SplitArn(wanted)) return std::nullopt;
  return [wanted](const std::string& actual) {
    const std::optional<ArnParts> patterns = SplitArn(wanted);
    const std::optional<ArnParts> parts = SplitArn(actual);
    return parts && std::equal(patterns->begin(), patterns->end(), parts->begin(), MatchesWildcard);
  };
}

std::optional<Test> IsInRange(const std::string& wanted) {
  const std::optional<IpRange> range = IpRange::Parse(wanted);
  if (!range) return std::nullopt;
  return [range = *range](const std::string& actual) { return range.Contains(actual); };
}

}  // namespace

struct ConditionKey {
  const char* name;  // a final slash is followed by the key of a tag
  Type type;
  // Empty: the request does not have the key. Null: the values are in the request's context.
  std::string (*value)(const Request& request) = nullptr;
};

struct ConditionOperator {
  const char* name;
  std::optional<Type> type;  // of the keys that it fits; nothing: all
  std::optional<Test> (*test)(const std::string& wanted);
  bool negated = false;
  bool asks_whether_missing = false;  // not for the value
};

namespace {

const ConditionKey kKeys[] = {
    {"aws:SecureTransport", Type::kBool,
     [](const Request& r) -> std::string { return r.secure_transport ? "true" : "false"; }},
    {"aws:SourceIp", Type::kIp, [](const Request& r) { return r.source_ip; }},
    {"aws:PrincipalArn", Type::kText, [](const Request& r) { return r.principal; }},
    {"elasticfilesystem:AccessPointArn", Type::kText,
     [](const Request& r) { return r.access_point; }},
    // Calls of the API do not have it, so a policy that denies "false" does not lock them out.
    {"elasticfilesystem:AccessedViaMountTarget", Type::kBool,
     [](const Request& r) -> std::string { return r.via_mount_target ? "true" : ""; }},
    {"aws:PrincipalAccount", Type::kText,
     [](const Request& r) { return std::string(AccountOf(r.principal)); }},
    {"aws:ResourceAccount", Type::kText,
     [](const Request& r) {
       return std::string(AccountOf(r.resource == "*" ? r.principal : r.resource));
     }},
    {kRequestTagPrefix, Type::kText},
    {kResourceTagPrefix, Type::kText},
    {kEc2ResourceTagPrefix, Type::kText},
    {kTagKeysKey, Type::kText},
    {kEncryptedKey, Type::kBool},
    {kEfsCreateActionKey, Type::kText},
    {kEc2CreateActionKey, Type::kText},
    {kPassedToServiceKey, Type::kText},
};

constexpr ConditionOperator kOperators[] = {
    {"Null", std::nullopt, IsBool, false, true},
    {"Bool", Type::kBool, IsBool},
    {"StringEquals", Type::kText, Equals},
    {"StringNotEquals", Type::kText, Equals, true},
    {"StringEqualsIgnoreCase", Type::kText, EqualsIgnoringCase},
    {"StringNotEqualsIgnoreCase", Type::kText, EqualsIgnoringCase, true},
    {"StringLike", Type::kText, IsLike},
    {"StringNotLike", Type::kText, IsLike, true},
    {"ArnEquals", Type::kText, IsArnLike},  // takes wildcards too, says IAM
    {"ArnNotEquals", Type::kText, IsArnLike, true},
    {"ArnLike", Type::kText, IsArnLike},
    {"ArnNotLike", Type::kText, IsArnLike, true},
    {"IpAddress", Type::kIp, IsInRange},
    {"NotIpAddress", Type::kIp, IsInRange, true},
};

const ConditionKey* FindKey(const std::string& name) {
  for (const ConditionKey& key : kKeys) {
    const bool is_equal = absl::EqualsIgnoreCase(key.name, name);
    const bool is_prefix = !is_equal && absl::StartsWithIgnoreCase(name, key.name);
    if (absl::EndsWith(key.name, "/") ? is_prefix : is_equal) return &key;
  }
  return nullptr;
}

const ConditionOperator* FindOperator(const std::string& name) {
  for (const ConditionOperator& op : kOperators) {
    if (name == op.name) return &op;
  }
  return nullptr;
}

}  // namespace

absl::StatusOr<Condition> Condition::Make(const std::string& name, const std::string& key,
                                          const std::vector<std::string>& values) {
  const auto refuse = [](const std::string& what) { return absl::InvalidArgumentError(what); };
  Condition condition;
  absl::string_view plain = name;
  if (absl::ConsumePrefix(&plain, "ForAnyValue:")) {
    condition.quantifier_ = Quantifier::kAnyValue;
  } else if (absl::ConsumePrefix(&plain, "ForAllValues:")) {
    condition.quantifier_ = Quantifier::kAllValues;
  }
  condition.if_exists_ = absl::ConsumeSuffix(&plain, "IfExists");
  condition.operator_ = FindOperator(std::string(plain));
  condition.key_name_ = absl::AsciiStrToLower(key);
  condition.key_ = FindKey(key);
  const ConditionOperator* op = condition.operator_;
  if (op == nullptr || (op->asks_whether_missing && plain != name)) {
    return absl::UnimplementedError("condition operator \"" + name + "\" is not supported");
  }
  if (condition.key_ == nullptr) {
    return absl::UnimplementedError("condition key \"" + key + "\" is not supported");
  }
  // IAM also compares "true" and "false" as strings.
  const bool bool_as_text = condition.key_->type == Type::kBool && op->test == Equals &&
                            std::all_of(values.begin(), values.end(), [](const std::string& value) {
                              return value == "true" || value == "false";
                            });
  if (op->type && *op->type != condition.key_->type && !bool_as_text) {
    return refuse("condition operator \"" + name + "\" does not fit the key \"" + key + "\"");
  }
  for (const std::string& value : values) {
    std::optional<Test> test = op->test(value);
    if (!test)
      return refuse("\"" + value + "\" is not a valid value for " + name + " of \"" + key + "\"");
    condition.tests_.push_back(*std::move(test));
    condition.names_ipv6_ |= op->type == Type::kIp && FamilyOf(value) == IpFamily::kIpv6;
  }
  return condition;
}

std::vector<std::string> Condition::ValuesOf(const Request& request) const {
  std::vector<std::string> values;
  if (key_->value == nullptr) {
    const auto [first, last] = request.context.equal_range(key_name_);
    for (auto it = first; it != last; ++it) values.push_back(it->second);
  } else if (std::string value = key_->value(request); !value.empty()) {
    values.push_back(std::move(value));
  }
  return values;
}

bool Condition::TestsResourceTag() const { return key_name_.starts_with(kResourceTagPrefix); }

bool Condition::MissesFamilyOf(const Request& request) const {
  return operator_->type == Type::kIp && !names_ipv6_ &&
         FamilyOf(request.source_ip) == IpFamily::kIpv6;
}

std::optional<bool> Condition::Holds(const Request& request) const {
  const std::vector<std::string> values = ValuesOf(request);
  const auto passes = [this](const std::string& value) {
    const bool one_fits =
        std::any_of(tests_.begin(), tests_.end(), [&](const auto& test) { return test(value); });
    return one_fits != operator_->negated;
  };
  if (operator_->asks_whether_missing) return passes(values.empty() ? "true" : "false");
  if (values.empty() && if_exists_) return true;
  size_t bytes = 0;
  for (const std::string& value : values) bytes += value.size() + 1;
  if (bytes > kMaxComparedBytes) return std::nullopt;
  const bool needs_all =
      quantifier_ == Quantifier::kNone ? operator_->negated : quantifier_ == Quantifier::kAllValues;
  return needs_all ? std::all_of(values.begin(), values.end(), passes)
                   : std::any_of(values.begin(), values.end(), passes);
}

}  // namespace openefs::policy
