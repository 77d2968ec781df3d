#include "server/exports/source_port_rights.h"

#include <netinet/in.h>

#include "absl/strings/str_cat.h"
#include "metadata/client/source_ports.h"

namespace openefs::nfs4 {

policy::MountRights LimitToSourcePorts(policy::MountRights rights,
                                       const pb::EfsFileSystem& file_system,
                                       const Arrival& arrival) {
  const bool is_privileged = arrival.peer_port != 0 && arrival.peer_port < IPPORT_RESERVED;
  const bool is_signed = !arrival.access_key.empty();
  if (!rights.mount || is_privileged || is_signed || !metadata::NeedsPrivilegedPort(file_system))
    return rights;
  return {.reason = absl::StrCat("its source port ", arrival.peer_port,
                                 " is not privileged; mount as root without noresvport, or sign "
                                 "with an access key"),
          .remedy = metadata::SourcePortsCommand(file_system, metadata::kAnyPort)};
}

}  // namespace openefs::nfs4
