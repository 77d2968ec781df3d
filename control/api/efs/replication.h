// What the actions of replication share.
#pragma once

#include <boost/json/object.hpp>
#include <optional>
#include <string>
#include <variant>

#include "control/api/efs/call.h"
#include "proto/efs.pb.h"
#include "proto/replication.pb.h"

namespace openefs::control::efs {

ApiError InvalidReplication(std::string message);

ApiError ReplicationDenied(std::string message);

// For a status of PeerClient. It names the cause, and clients do not retry it.
ApiError PeerError(const absl::Status& status, const std::string& advice = "");

// Whether the file system may become a source or a destination.
std::optional<ApiError> CheckReplicable(const Call& call, const pb::EfsFileSystem& file_system);

// By the id or ARN of either side.
std::variant<pb::EfsReplication, ApiError> ReplicationNamed(const Call& call,
                                                            const std::string& id);

// Creates or claims the file system that `asked` describes (FileSystemId, AvailabilityZoneName,
// KmsKeyId), and stores its side of a new replication. `side` has what leads to the source: `peer`,
// and the fields of consent.
std::variant<pb::EfsReplication, ApiError> AddDestination(const Call& call, const Input& asked,
                                                          pb::EfsReplication side,
                                                          const pb::PeerRequest::Prepare& source);
// The same for a source in another cluster or account, which may repeat its request. The call's
// members describe the file system.
std::variant<pb::EfsReplication, ApiError> PrepareDestination(
    const Call& call, const pb::EfsReplication& side, const pb::PeerRequest::Prepare& source);

// To the other side, which is in a peer.
absl::Status TellPeer(const Call& call, const pb::EfsReplication& replication,
                      const pb::PeerRequest& request);

// A ReplicationConfigurationDescription.
boost::json::object DescribeReplication(const Call& call, const pb::EfsReplication& replication,
                                        uint64_t now_ms);

// The weakest encryption that a destination of `source` may have.
pb::PeerRequest::Prepare::Encryption RequiredEncryption(const pb::EfsFileSystem& source);

}  // namespace openefs::control::efs
