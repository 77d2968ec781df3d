// A request's way through the API: who asks, what for, may he, the action, the answer.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/log_gate.h"
#include "control/api/auth/access_keys.h"
#include "control/api/auth/permission.h"
#include "control/api/auth/plain_requests.h"
#include "control/api/protocol/router.h"
#include "control/core/resources/action.h"
#include "control/file_systems/audit/api_auditor.h"
#include "control/web/http/http.h"

namespace openefs::control {

// Answers the actions of services that are asked by forms (EC2 and STS). `form` has been decoded,
// and `caller` has proved who he is. Any thread.
using FormHandler = std::function<HttpResponse(const HttpRequest& request,
                                               const std::multimap<std::string, std::string>& form,
                                               const Caller& caller)>;

class Dispatcher {
 public:
  // What `services` names outlives it. `forms` may be empty.
  Dispatcher(const ApiServices& services, const std::vector<ApiAction>& actions, FormHandler forms);

  // Blocks while the metadata service is asked; any thread.
  HttpResponse Handle(const HttpRequest& request);

  // Requests stop waiting for the audit log.
  void Stop() { auditor_.Stop(); }

 private:
  struct Call;

  HttpResponse Answer(Call& call);
  std::optional<ApiError> Authenticate(Call& call);
  std::optional<ApiError> Admit(Call& call, const absl::StatusOr<AccessChecks>& checks);
  ApiResult Run(Call& call);
  ApiResult RunAction(Call& call);
  ApiResult RunKms(Call& call);
  ApiResult RunCloudTrail(Call& call);
  ApiResult RunCloudWatch(Call& call);
  HttpResponse RunForm(Call& call);
  void Audit(Call& call);
  void LogRefusal(const Call& call, const ApiError& error);

  const ApiServices services_;
  const Router router_;
  const FormHandler forms_;
  AccessKeys keys_;
  LogGate log_gate_;
  PlainRequests plain_requests_;
  ApiAuditor auditor_;
};

}  // namespace openefs::control
