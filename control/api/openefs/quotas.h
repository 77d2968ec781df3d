// What the actions on quotas share.
#pragma once

#include <boost/json/array.hpp>
#include <variant>
#include <vector>

#include "control/api/efs/call.h"
#include "metadata/client/shards/quota_admin.h"
#include "proto/efs.pb.h"

namespace openefs::control::api {

// The request's, if it has a namespace.
std::variant<pb::EfsFileSystem, ApiError> FindQuotaFileSystem(const efs::Call& call);

// Whether the request has Directory, AccessPointId, Uid, Gid or QuotaId.
bool NamesQuota(const efs::Call& call);
// The quota that it names, which need not exist; by default that of the file system.
std::variant<metadata::QuotaSummary, ApiError> FindNamedQuota(const efs::Call& call,
                                                              const pb::EfsFileSystem& file_system);

ApiError QuotaNotFound(const pb::QuotaId& id);
ApiError DirectoryNotFound(const pb::EfsFileSystem& file_system, const std::string& path);
// Nothing: a quota can have this limit.
std::optional<ApiError> RefuseLimit(const pb::QuotaAmount& limit, bool may_be_none);
// Of a status of QuotaAdmin.
ApiError QuotaError(const absl::Status& status);
// Nothing: no tag defines the quota.
std::optional<ApiError> RefuseTaggedQuota(const pb::EfsFileSystem& file_system,
                                          const metadata::QuotaSummary& quota);

// Stores the file system, and has the job look at its quotas soon.
void WakeQuotaJob(const efs::Call& call, pb::EfsFileSystem file_system);

boost::json::array DescribeQuotaList(const efs::Call& call, const pb::EfsFileSystem& file_system,
                                     const std::vector<metadata::QuotaSummary>& quotas);

}  // namespace openefs::control::api
