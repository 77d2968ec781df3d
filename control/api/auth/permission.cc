#include "control/api/auth/permission.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "common/policy/arn.h"
#include "control/web/http/json_text.h"
#include "control/web/http/origin.h"
#include "control/web/http/text.h"

namespace openefs::control {
namespace {

using policy::Policy;

// Whoever has a key without a policy owns the account. He must be able to undo what locks out
// everybody, himself included.
constexpr char kWayBack[] = "elasticfilesystem:DeleteFileSystemPolicy";

constexpr size_t kMaxResourceNameBytes = 256;  // a creation token of 64 characters

const boost::json::array& ListIn(const boost::json::object& members, const char* name) {
  static const auto* none = new boost::json::array;
  const boost::json::value* list = members.if_contains(name);
  return list != nullptr && list->is_array() ? list->get_array() : *none;
}

}  // namespace

policy::Request PolicyRequestOf(const Caller& caller, const AccessCheck& check) {
  policy::Request request;
  request.action = check.action;
  request.resource = check.resource;
  request.context = check.context;
  request.principal = policy::PrincipalArn(caller.account, caller.user, caller.role);
  request.source_ip = caller.address;
  request.secure_transport = caller.secure;
  request.via_loopback = IsLoopbackClient(caller.address);
  return request;
}

std::optional<Permission> FindDenied(const Caller& caller, const std::string& key_policy,
                                     const AccessChecks& checks) {
  const Policy identity = key_policy.empty() ? Policy::Default(policy::Kind::kIdentity)
                                             : Policy::Load(policy::Kind::kIdentity, key_policy);
  for (const AccessCheck& check : checks) {
    const bool has_policy =
        !check.resource_policy.empty() && !(check.action == kWayBack && key_policy.empty());
    policy::Request asked = PolicyRequestOf(caller, check);
    policy::Decision decision = policy::Decide(
        asked, identity,
        has_policy ? Policy::Load(policy::Kind::kFileSystem, check.resource_policy) : Policy());
    if (check.implied ? decision.explicit_deny : !decision.allowed) {
      return Permission{std::move(asked), std::move(decision)};
    }
  }
  return std::nullopt;
}

std::string DenialText(const Permission& permission) {
  const policy::Request& asked = permission.asked;
  return absl::StrCat("User: ", asked.principal, " is not authorized to perform: ", asked.action,
                      " on resource: ", asked.resource, " (", permission.decision.reason, ")");
}

std::optional<ApiResult> AnswerForMissing(const Caller& caller, const std::string& key_policy,
                                          const AccessCheck& check) {
  if (!check.if_missing || !FindDenied(caller, key_policy, {check})) return std::nullopt;
  policy::Request asked = PolicyRequestOf(caller, check);
  asked.is_missing = true;
  const Policy identity = Policy::Load(policy::Kind::kIdentity, key_policy);
  return policy::Decide(asked, identity, Policy()).allowed ? check.if_missing : std::nullopt;
}

bool MayNameResource(const std::string& name) {
  return !name.empty() && name.size() <= kMaxResourceNameBytes && IsUtf8(name) &&
         !HasControlCharacters(name);
}

std::vector<std::string> TextsIn(const boost::json::object& members, const char* name) {
  std::vector<std::string> texts;
  for (const boost::json::value& item : ListIn(members, name)) {
    if (item.is_string()) texts.emplace_back(item.get_string().data(), item.get_string().size());
  }
  return texts;
}

policy::Context RequestTagsOf(const boost::json::object& members, const char* key,
                              const char* value) {
  policy::Context context;
  for (const boost::json::value& tag : ListIn(members, "Tags")) {
    if (!tag.is_object()) continue;
    policy::AddRequestTag(TextIn(tag.get_object(), key), TextIn(tag.get_object(), value), &context);
  }
  for (const std::string& name : TextsIn(members, "TagKeys"))
    context.emplace(policy::kTagKeysKey, name);
  return context;
}

}  // namespace openefs::control
