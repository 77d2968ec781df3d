// What the actions on default quotas and user groups share.
#pragma once

#include <boost/json/object.hpp>
#include <variant>

#include "control/api/efs/call.h"
#include "proto/efs.pb.h"

namespace openefs::control::api {

// The request's file system, if its default quotas and its use of user groups may be changed.
// `subject` names them in a refusal.
std::variant<pb::EfsFileSystem, ApiError> FindFileSystemForHomes(const efs::Call& call,
                                                                 const char* subject);

// Stores the file system. New directories follow its defaults once the action has answered.
void StoreDefaultQuotas(const efs::Call& call, const pb::EfsFileSystem& file_system);

boost::json::object DescribeDefaultQuota(const pb::DefaultQuotas::Rule& rule);

}  // namespace openefs::control::api
