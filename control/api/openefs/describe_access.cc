#include "control/api/efs/errors.h"
#include "control/api/efs/procedure.h"
#include "control/api/efs/resources.h"
#include "control/api/openefs/actions.h"
#include "control/api/openefs/presets.h"
#include "control/core/resources/metadata_error.h"
#include "control/core/resources/restrictions.h"
#include "metadata/client/admission.h"
#include "metadata/client/source_ports.h"

namespace openefs::control::api {

ApiResult DescribeAccess(const efs::Call& call) {
  const std::string id = call.input.Text("FileSystemId");
  const auto file_system = efs::FindFileSystem(call, id);
  if (!file_system) return efs::FileSystemNotFound(id);
  const auto summary = SummarizeAccess(call.services.records, *file_system);
  if (!summary.ok()) return ErrorOf(summary.status());
  boost::json::object body = DescribePresets(*file_system);
  body["Summary"] = *summary;
  body["SourcePorts"] =
      metadata::NeedsPrivilegedPort(*file_system) ? metadata::kPrivilegedPorts : metadata::kAnyPort;
  body["SourcePortsSummary"] = metadata::SummarizeSourcePorts(*file_system);
  const bool may_read_policy =
      !efs::AuthorizeStep(call, "DescribeFileSystemPolicy", {{"FileSystemId", id}});
  if (metadata::InheritsPolicies(*file_system) && may_read_policy) {
    boost::json::array& texts = body["InheritedPolicies"].emplace_array();
    for (const auto& policy : file_system->inherited_access().rules().policies())
      texts.emplace_back(policy.text());
  }
  return efs::Reply(200, std::move(body));
}

}  // namespace openefs::control::api
