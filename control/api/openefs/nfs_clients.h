// What DescribeLocks, DescribeNfsClients and EvictClient share.
#pragma once

#include <boost/json/object.hpp>
#include <cstddef>
#include <cstdint>
#include <string>
#include <variant>

#include "control/api/efs/call.h"
#include "proto/efs.pb.h"
#include "proto/holders.pb.h"

namespace openefs::control::api {

// The caller's file system, if it is available and its leaders can list clients.
std::variant<pb::EfsFileSystem, ApiError> FindFileSystemOfClients(const efs::Call& call);

// From MaxResults.
size_t HolderPageSize(const efs::Call& call);

std::string NfsClientIdText(uint64_t id);
// 0: it is no id.
uint64_t ParseNfsClientId(const std::string& text);

// NOT_FOUND unless ClientId names a client of the file system.
std::variant<pb::Holder, ApiError> FindNamedNfsClient(const efs::Call& call,
                                                      const pb::EfsFileSystem& file_system);

boost::json::object NfsClientDescription(const pb::Holder& client);

ApiError HolderError(const absl::Status& status, const pb::EfsFileSystem& file_system);

}  // namespace openefs::control::api
