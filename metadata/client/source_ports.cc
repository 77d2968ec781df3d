#include "metadata/client/source_ports.h"

#include "absl/strings/str_cat.h"
#include "proto/efs_keys.h"

namespace openefs::metadata {

bool NeedsPrivilegedPort(const pb::EfsFileSystem& file_system) {
  if (file_system.source_ports() == pb::EfsFileSystem::ANY_PORT) return false;
  return file_system.source_ports() == pb::EfsFileSystem::PRIVILEGED_PORTS ||
         file_system.inherited_access().rules().privileged_ports();
}

pb::EfsFileSystem::SourcePorts ParseSourcePorts(const std::string& ports) {
  if (ports == kPrivilegedPorts) return pb::EfsFileSystem::PRIVILEGED_PORTS;
  return ports == kAnyPort ? pb::EfsFileSystem::ANY_PORT : pb::EfsFileSystem::PORTS_OF_EFS;
}

std::string SourcePortsCommand(const pb::EfsFileSystem& file_system, const std::string& ports) {
  const std::string& account = file_system.account();
  return absl::StrCat("openefs fs update ", file_system.id(), " --source-ports ", ports,
                      account == efs_keys::kUsualAccount ? "" : " --account " + account);
}

std::string SummarizeSourcePorts(const pb::EfsFileSystem& file_system) {
  if (NeedsPrivilegedPort(file_system))
    return "Clients need a source port below 1024 (no noresvport), or an access key.";
  return absl::StrCat(
      "Any source port is accepted, so any account on an admitted host can claim any uid. To "
      "prevent that, mount without noresvport and run `",
      SourcePortsCommand(file_system, kPrivilegedPorts), "`.");
}

}  // namespace openefs::metadata
