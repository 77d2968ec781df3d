// Destinations that belong to another account than the caller's.
#pragma once

#include <optional>
#include <string>
#include <variant>

#include "control/api/efs/call.h"
#include "proto/replication.pb.h"

namespace openefs::control::efs {

// The parts of a file system's ARN. A plain id has neither a region nor an account.
struct FileSystemName {
  std::string region;
  std::string account;
  std::string id;
};
FileSystemName ParseFileSystemName(const std::string& id_or_arn);

// Whether the caller may let a replication act as `role`, which must be one of his account.
std::optional<ApiError> CheckReplicationRole(const Call& call, const std::string& role);

// The role of the same name in `account`; empty if `role` is no role's ARN.
std::string RoleInAccount(const std::string& role, const std::string& account);

// As PrepareDestination, if the policy of `destination` admits `role`. If it does not, the error is
// that for a file system which does not exist.
std::variant<pb::EfsReplication, ApiError> PrepareInOtherAccount(
    const Call& call, const FileSystemName& destination, const std::string& role,
    const std::string& peer, const pb::PeerRequest::Prepare& source);

}  // namespace openefs::control::efs
