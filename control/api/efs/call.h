// One request on its way through an action of EFS.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "control/api/efs/input.h"
#include "control/core/records/draft.h"
#include "control/core/resources/action.h"

namespace openefs::control::efs {

struct Call {
  const ApiServices& services;
  const Caller& caller;
  const Input& input;
  Draft& records;
  // For whatever the request creates, the same when it is decided anew. In EFS 17 hex digits.
  const std::string& fresh_id;
  uint64_t cluster_time_ms = 0;  // only in actions of AWS Backup
};

// What an action means: it reads records, decides, and writes down what shall change. An error
// changes nothing.
using Meaning = ApiResult (*)(const Call& call);

inline ApiReply Reply(int status) { return {status, std::nullopt}; }
inline ApiReply Reply(int status, boost::json::object body) { return {status, std::move(body)}; }

// Reads the request's `members` (model.h) and runs the action as control/core/records/draft.h says.
ApiResult RunAction(const ApiRequest& request, const char* members, Meaning action);
// The same for members that were read already.
ApiResult RunAction(const ApiRequest& request, const Input& input, const std::string& fresh_id,
                    Meaning action, uint64_t cluster_time_ms = 0);

}  // namespace openefs::control::efs
