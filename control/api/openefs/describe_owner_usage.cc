// One step of counting a tree by owner. The caller adds the steps up.
#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "control/api/efs/errors.h"
#include "control/api/openefs/actions.h"
#include "control/api/openefs/owners.h"
#include "control/api/openefs/quotas.h"
#include "control/core/records/meters.h"
#include "control/core/resources/metadata_error.h"
#include "control/file_systems/metering/owner_usage.h"

namespace openefs::control::api {
namespace {

constexpr int64_t kOwnerCountStepMs = 500;

boost::json::object DescribeOwnerShares(const efs::Call& call, const OwnerUsage& usage) {
  OwnerMembers owners(call);
  const auto describe = [&](const std::map<uint32_t, OwnerShare>& shares, auto add_owner) {
    boost::json::array items;
    for (const auto& [id, share] : shares) {
      boost::json::object item = {{"Bytes", share.bytes}, {"Files", share.files}};
      (owners.*add_owner)(id, item);
      items.push_back(std::move(item));
    }
    return items;
  };
  return {{"Users", describe(usage.users, &OwnerMembers::AddUser)},
          {"Groups", describe(usage.groups, &OwnerMembers::AddGroup)}};
}

}  // namespace

ApiResult DescribeOwnerUsage(const efs::Call& call) {
  const auto found = FindQuotaFileSystem(call);
  if (const auto* error = std::get_if<ApiError>(&found)) return *error;
  const auto& file_system = std::get<pb::EfsFileSystem>(found);
  const FileSystemId fs = file_system.fs_id();
  metadata::MetadataClient& client = call.services.metadata;
  const bool begins = !call.input.Has("Position");
  pb::TreePosition position;
  OwnerUsage usage;
  if (begins) {
    const std::string path = call.input.Text("Directory");
    const absl::Status begun = BeginOwnerCount(client, fs, path, position, usage);
    if (absl::IsNotFound(begun)) return DirectoryNotFound(file_system, path);
    if (absl::IsInvalidArgument(begun)) return efs::BadRequest(std::string(begun.message()) + ".");
    if (!begun.ok()) return ErrorOf(begun);
  } else if (!position.ParseFromString(call.input.Bytes("Position"))) {
    return efs::BadRequest("Position must be one that DescribeOwnerUsage has returned.");
  }
  StopSignal signal;
  const absl::Status counted = ContinueOwnerCount(client, fs, call.services.clock, signal,
                                                  kOwnerCountStepMs, position, usage);
  if (!counted.ok()) return ErrorOf(counted);
  boost::json::object body = DescribeOwnerShares(call, usage);
  if (position.unread().empty()) return efs::Reply(200, std::move(body));
  body["Position"] = absl::Base64Escape(position.SerializeAsString());
  if (begins) {
    for (const auto& [id, meter] : ReadMeters(client, {fs}))
      body["FilesInFileSystem"] = meter.usage().inodes();
  }
  return efs::Reply(200, std::move(body));
}

}  // namespace openefs::control::api
