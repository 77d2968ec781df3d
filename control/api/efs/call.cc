#include "control/api/efs/call.h"

#include <utility>

#include "control/api/efs/model.h"
#include "control/api/protocol/fresh_id.h"
#include "control/resources/metadata_error.h"

namespace openefs::control::efs {

ApiResult RunAction(const ApiRequest& request, const char* members, Meaning action) {
  const auto read = ReadMembers(request, members);
  if (const auto* error = std::get_if<ApiError>(&read)) return *error;
  const Input input(&std::get<boost::json::object>(read));
  return RunAction(request, input, FreshId(request.services.random), action);
}

ApiResult RunAction(const ApiRequest& request, const Input& input, const std::string& fresh_id,
                    Meaning action, uint64_t cluster_time_ms) {
  ApiResult result;
  std::function<void()> after_commit;
  const absl::Status status = Decide(request.services.records, [&](Draft& records) {
    after_commit = nullptr;
    result = action({request.services, request.caller, input, records, fresh_id, &after_commit,
                     cluster_time_ms});
    return std::holds_alternative<ApiReply>(result);
  });
  if (status.ok() && std::holds_alternative<ApiReply>(result) && after_commit) after_commit();
  return status.ok() ? std::move(result) : ErrorOf(status);
}

}  // namespace openefs::control::efs
