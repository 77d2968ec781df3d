// Access to the first file system at the hosts' own addresses, where no security group applies.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "metadata/client/metadata_client.h"
#include "metadata/client/record_store.h"

namespace openefs::control {

inline constexpr char kCloseFirstFileSystemCommand[] =
    "openefs cluster set --first-file-system closed";

// Its mount targets keep working. Front-ends before kRulesClosedFirstFileSystem ignore it.
absl::Status SetFirstFileSystemClosed(metadata::MetadataClient& client, bool closed);

// Its id if it admits an anonymous root from any address; otherwise empty.
absl::StatusOr<std::string> FindOpenFirstFileSystem(metadata::RecordStore& records);

}  // namespace openefs::control
