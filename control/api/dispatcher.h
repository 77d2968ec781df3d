// A request's way through the API: who asks, what for, may he, the action, the answer.
#pragma once

#include <optional>
#include <vector>

#include "common/log_gate.h"
#include "control/api/auth/access_keys.h"
#include "control/api/auth/plain_requests.h"
#include "control/api/protocol/router.h"
#include "control/api/upgrade_wait.h"
#include "control/core/resources/action.h"
#include "control/file_systems/audit/api_auditor.h"
#include "control/web/http/http.h"

namespace openefs::control {

class Dispatcher {
 public:
  // What `services` names outlives it. `actions` are those of the rest-json protocol.
  Dispatcher(const ApiServices& services, const std::vector<ApiAction>& actions);

  // Blocks while the metadata service is asked; any thread.
  HttpResponse Handle(const HttpRequest& request);

  // The action that the request claims to be. It does not block.
  std::string ActionOf(const HttpRequest& request) const;

  // Requests stop waiting for the audit log and the feature version.
  void Stop() {
    auditor_.Stop();
    upgrade_.Stop();
  }

 private:
  struct Call;

  HttpResponse Answer(Call& call);
  std::optional<ApiError> Authenticate(Call& call);
  ApiResult Run(Call& call);
  void Audit(Call& call);
  void LogRefusal(const Call& call, const ApiError& error);

  const ApiServices services_;
  const Router router_;
  UpgradeWait upgrade_;
  AccessKeys keys_;
  LogGate log_gate_;
  PlainRequests plain_requests_;
  ApiAuditor auditor_;
};

}  // namespace openefs::control
