// From paths to directory quotas and back. Everything here blocks.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "metadata/client/shards/quota_admin.h"
#include "proto/efs.pb.h"

namespace openefs::control {

// NOT_FOUND: the path leads to no live directory. Symbolic links are not followed.
absl::StatusOr<pb::Attributes> FindLiveDirectory(metadata::MetadataClient& client, FileSystemId fs,
                                                 const std::string& path,
                                                 const std::shared_ptr<StopSignal>& signal);

// The quota of "/" is that of the file system. Errors are those of FindLiveDirectory.
absl::StatusOr<pb::QuotaId> FindQuotaOfPath(
    metadata::MetadataClient& client, FileSystemId fs, const std::string& path,
    const std::shared_ptr<StopSignal>& signal = std::make_shared<StopSignal>());

// Creates the missing directories of an access point with CreationInfo, as its first mount would.
absl::Status CreateAccessPointRoot(metadata::MetadataClient& client, FileSystemId fs,
                                   const pb::EfsAccessPoint& access_point);

// Of the directory quotas, by inode, as valid UTF-8. An unknown beginning is "...".
std::map<InodeId, std::string> FindPathsOfQuotas(metadata::MetadataClient& client, FileSystemId fs,
                                                 const std::vector<metadata::QuotaSummary>& quotas);

}  // namespace openefs::control
