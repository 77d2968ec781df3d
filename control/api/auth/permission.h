// Whether policies let a caller do what he asks for: that of his access key, and that of the file
// system it is about.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "common/policy/context.h"
#include "common/policy/policy.h"
#include "control/core/resources/action.h"

namespace openefs::control {

// An action on one resource. A request has to pass a check for each resource that it touches.
struct AccessCheck {
  std::string action;          // as policies name it: "elasticfilesystem:CreateMountTarget"
  std::string resource = "*";  // an ARN; "*": the action has no resource type
  policy::Context context = {};
  std::string resource_policy = {};  // empty: none
  // A side effect of the request, such as tagging what it creates. A Deny refuses the request, but
  // no Allow is needed.
  bool implied = false;
  // Set if the resource does not exist: what the action answers then.
  std::optional<ApiResult> if_missing = {};
};
using AccessChecks = std::vector<AccessCheck>;

struct Permission {
  policy::Request asked;
  policy::Decision decision;
};

policy::Request PolicyRequestOf(const Caller& caller, const AccessCheck& check);

// The first check that fails. `key_policy` is the caller's; empty: he has none.
std::optional<Permission> FindDenied(const Caller& caller, const std::string& key_policy,
                                     const AccessChecks& checks);

// In the words of AWS, and which statement has decided.
std::string DenialText(const Permission& permission);

// A policy that limits a key by tags cannot match a resource that is gone, but its holder must
// learn that a deletion is complete. Returns `check.if_missing` if only such conditions deny it.
std::optional<ApiResult> AnswerForMissing(const Caller& caller, const std::string& key_policy,
                                          const AccessCheck& check);

// ---- Requests are authorized before they are validated, so these take any input.

// Whether a record's key may contain the name. Other names belong to no resource.
bool MayNameResource(const std::string& name);

// The strings in the list `name`.
std::vector<std::string> TextsIn(const boost::json::object& members, const char* name);

// Of the members `Tags` and `TagKeys`. `key` and `value` name the members of a tag.
policy::Context RequestTagsOf(const boost::json::object& members, const char* key,
                              const char* value);

}  // namespace openefs::control
