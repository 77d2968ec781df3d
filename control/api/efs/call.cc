#include "control/api/efs/call.h"

#include <utility>

#include "control/api/efs/model.h"
#include "control/api/protocol/fresh_id.h"
#include "control/core/resources/metadata_error.h"

namespace openefs::control::efs {

ApiResult RunAction(const ApiRequest& request, const char* members, Meaning action) {
  const auto read = ReadMembers(request, members);
  if (const auto* error = std::get_if<ApiError>(&read)) return *error;
  const Input input(&std::get<boost::json::object>(read));
  return RunAction(request, input, FreshId(request.services.random), action);
}

ApiResult RunAction(const ApiRequest& request, const Input& input, const std::string& fresh_id,
                    Meaning action, uint64_t cluster_time_ms) {
  const auto run = [&](Draft& records) {
    return action({request.services, request.caller, input, records, fresh_id, cluster_time_ms});
  };
  if (request.procedure != nullptr) return run(*request.procedure);
  ApiResult result;
  const absl::Status status = Decide(request.services.records, [&](Draft& records) {
    result = run(records);
    return std::holds_alternative<ApiReply>(result);
  });
  return status.ok() ? std::move(result) : ErrorOf(status);
}

}  // namespace openefs::control::efs
