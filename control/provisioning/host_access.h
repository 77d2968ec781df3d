// File systems that any root can mount: the first one at the hosts' own addresses, where no
// security group applies, and those whose mount targets admit everybody.
#pragma once

#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "metadata/client/metadata_client.h"
#include "metadata/client/record_store.h"
#include "proto/efs.pb.h"

namespace openefs::control {

inline constexpr char kCloseFirstFileSystemCommand[] =
    "openefs cluster set --first-file-system closed";

// Its mount targets keep working. Front-ends before kRulesClosedFirstFileSystem ignore it.
absl::Status SetFirstFileSystemClosed(metadata::MetadataClient& client, bool closed);

// Its id if it admits an anonymous root from any address; otherwise empty.
absl::StatusOr<std::string> FindOpenFirstFileSystem(metadata::RecordStore& records);

// The ids of some that do so at a mount target. It looks at the first 1,000 mount targets.
inline constexpr size_t kMostOpenFileSystems = 3;
absl::StatusOr<std::set<std::string>> FindOpenFileSystems(metadata::RecordStore& records,
                                                          const pb::EfsNetwork& network);

}  // namespace openefs::control
