// KMS: the master keys that encrypt data keys. Its clients name the action in a field of the
// request's head, and say the rest as JSON (docs/users/encryption.md).
#pragma once

#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "control/api/auth/permission.h"
#include "control/api/efs/call.h"
#include "control/core/resources/action.h"

namespace openefs::control::kms {

struct Action {
  const char* name;     // "CreateKey"
  const char* members;  // of the request, as control/api/protocol/model.h has them
  efs::Meaning meaning;
  bool has_plaintext = false;  // in its request or its answer
};

std::span<const Action> AllActions();
// `target`: "TrentService.CreateKey". Null: there is no such action.
const Action* FindAction(const std::string& target);

// What policies are asked about: all keys and aliases that the request names. "*" alone:
// it names none that exists. Statuses are those of RecordStore::Read.
absl::StatusOr<AccessChecks> AccessChecksOf(const ApiRequest& request, const Action& action);

ApiResult RunAction(const ApiRequest& request, const Action& action);

}  // namespace openefs::control::kms
