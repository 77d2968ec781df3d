// The actions of EFS, one in each file of this folder (create_access_point.cc, ...).
#pragma once

#include "control/api/efs/call.h"
#include "proto/efs.pb.h"

namespace openefs::control::efs {

ApiResult CreateAccessPoint(const Call& call);
ApiResult CreateFileSystem(const Call& call);
ApiResult CreateMountTarget(const Call& call);
ApiResult CreateReplicationConfiguration(const Call& call);
ApiResult CreateTags(const Call& call);
ApiResult DeleteAccessPoint(const Call& call);
ApiResult DeleteFileSystem(const Call& call);
ApiResult DeleteFileSystemPolicy(const Call& call);
ApiResult DeleteMountTarget(const Call& call);
ApiResult DeleteReplicationConfiguration(const Call& call);
ApiResult DeleteTags(const Call& call);
ApiResult DescribeAccessPoints(const Call& call);
ApiResult DescribeAccountPreferences(const Call& call);
ApiResult DescribeBackupPolicy(const Call& call);
ApiResult DescribeFileSystemPolicy(const Call& call);
ApiResult DescribeFileSystems(const Call& call);
ApiResult DescribeLifecycleConfiguration(const Call& call);
ApiResult DescribeMountTargetSecurityGroups(const Call& call);
ApiResult DescribeMountTargets(const Call& call);
ApiResult DescribeReplicationConfigurations(const Call& call);
ApiResult DescribeTags(const Call& call);
ApiResult ListTagsForResource(const Call& call);
ApiResult ModifyMountTargetSecurityGroups(const Call& call);
ApiResult PutAccountPreferences(const Call& call);
ApiResult PutBackupPolicy(const Call& call);
ApiResult PutFileSystemPolicy(const Call& call);
ApiResult PutLifecycleConfiguration(const Call& call);
ApiResult TagResource(const Call& call);
ApiResult UntagResource(const Call& call);
ApiResult UpdateFileSystem(const Call& call);
ApiResult UpdateFileSystemProtection(const Call& call);

// CreateFileSystem as a part of another action. Fields that the caller has set are stored too.
std::optional<ApiError> AddFileSystem(const Call& call, pb::EfsFileSystem* file_system);
// Its first check.
std::optional<ApiError> RefuseUsedToken(const Call& call);

}  // namespace openefs::control::efs
