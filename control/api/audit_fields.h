// Fills an audit record from the requests and replies of the API, without their secrets.
#pragma once

#include <boost/json/object.hpp>
#include <string>

#include "absl/status/statusor.h"
#include "control/api/auth/permission.h"
#include "control/api/protocol/router.h"
#include "control/file_systems/audit/audit_record.h"
#include "control/web/http/http.h"

namespace openefs::control {

// An action that is not known to only read counts as a change.
bool IsReadOnlyAction(const std::string& name);

// The action that a request claims to be. For a request that was refused before it was decoded.
std::string ClaimedAction(const HttpRequest& request, const Router& router);

// For an action of the rest-json protocol. Errors are those of RecordStore::Read.
absl::StatusOr<AccessChecks> AccessChecksOfRestCall(const ApiRequest& request,
                                                    const ApiAction& action);
boost::json::object MembersOfRestCall(const ApiRequest& request, const ApiAction& action);
void AuditRestCall(const ApiRequest& request, const ApiAction& action, AuditRecord& record);

// For a request that was decoded.
void AuditAction(const std::string& service, const std::string& action,
                 const boost::json::object& members, AuditRecord& record);
void AuditRequest(const std::string& action, const boost::json::object& members,
                  AuditRecord& record);
void AuditResources(const AccessChecks& checks, AuditRecord& record);
// Of a reply, only ids and ARNs are kept.
void AuditResult(const ApiResult& result, AuditRecord& record);

}  // namespace openefs::control
