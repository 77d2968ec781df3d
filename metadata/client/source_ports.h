// From which ports the clients of a file system may connect. AUTH_SYS lets a client claim any uid,
// so only root may speak for a host, and only root can bind a port below 1024. Pure.
#pragma once

#include <string>

#include "proto/efs.pb.h"

namespace openefs::metadata {

// The values of the API's member SourcePorts, and of the option --source-ports.
inline constexpr char kPrivilegedPorts[] = "privileged";
inline constexpr char kAnyPort[] = "any";

// Clients that sign with an access key are exempt. A copy follows its source until its owner
// chooses.
bool NeedsPrivilegedPort(const pb::EfsFileSystem& file_system);

// `ports` is one of the values above. Anything else is EFS's default.
pb::EfsFileSystem::SourcePorts ParseSourcePorts(const std::string& ports);

// The command that sets `ports`.
std::string SourcePortsCommand(const pb::EfsFileSystem& file_system, const std::string& ports);

// What the setting means, in whole sentences.
std::string SummarizeSourcePorts(const pb::EfsFileSystem& file_system);

}  // namespace openefs::metadata
