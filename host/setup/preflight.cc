#include "host/setup/preflight.h"

#include <sys/statvfs.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <filesystem>
#include <map>
#include <string>

#include "absl/strings/str_cat.h"
#include "common/byte_size.h"
#include "common/disk/physical_disks.h"
#include "common/host_port.h"
#include "common/paths.h"
#include "common/return_if_error.h"
#include "host/setup/addresses.h"
#include "host/setup/drop_in.h"
#include "host/setup/start_roles.h"

namespace openefs {
namespace {

bool IsPortTaken(const std::string& listen) {
  using boost::asio::ip::tcp;
  boost::system::error_code error;
  const auto address = boost::asio::ip::make_address(HostIn(listen), error);
  if (error) return false;
  const tcp::endpoint endpoint(address, static_cast<uint16_t>(std::stoi(PortIn(listen))));
  boost::asio::io_context io;
  tcp::acceptor acceptor(io);
  acceptor.open(endpoint.protocol(), error);
  if (!error) acceptor.set_option(tcp::acceptor::reuse_address(true), error);
  if (!error) acceptor.bind(endpoint, error);
  return error == boost::asio::error::address_in_use;
}

// Each host:port, with the flag that changes it.
std::map<std::string, std::string> PortsOfRole(const RoleConfig& config) {
  std::map<std::string, std::string> ports = {{config.metrics_listen, ""}};
  if (config.role == Role::kFrontend) {
    const std::string& host = config.nfs_listen.front();
    if (!config.tunnel_only) ports[HostPort(host, config.nfs_port)] = "--nfs-port";
    if (config.tunnel_port != 0) ports[HostPort(host, config.tunnel_port)] = "--tunnel-port";
  } else {
    ports[config.role == Role::kControl ? config.api_listen : config.calls_listen] = "";
  }
  ports.erase("");
  return ports;
}

// The directory itself is made later.
std::string NearestExistingPath(const std::string& directory) {
  std::filesystem::path path = std::filesystem::absolute(directory);
  while (VolumeIdOf(path) == 0 && path != path.root_path()) path = path.parent_path();
  return path;
}

absl::Status CheckNewDirectory(const HostOptions& options, const std::string& directory,
                               uint64_t reserve_bytes) {
  if (directory.empty()) return absl::OkStatus();
  if (UnitsAreMeant(options)) OPENEFS_RETURN_IF_ERROR(CheckUnitsCanSee(directory));
  const std::string disk = NearestExistingPath(directory);
  struct statvfs volume {};
  if (::statvfs(disk.c_str(), &volume) != 0) return absl::OkStatus();  // writing names the cause
  if ((volume.f_flag & ST_RDONLY) != 0)
    return absl::FailedPreconditionError(disk + " is mounted read-only");
  const uint64_t free_bytes = volume.f_bavail * volume.f_frsize;
  // With --no-start the reserve can still be lowered.
  if (options.adopts || options.no_start || volume.f_blocks == 0 || free_bytes > reserve_bytes)
    return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(disk, " has only ", ByteSizeText(free_bytes),
                                                    " free, and a node keeps ",
                                                    ByteSizeText(reserve_bytes), " in reserve"));
}

// Compares a new data disk with those of the roles before it.
void WarnOfPartOfDisk(const HostRole& data_node, const std::vector<HostRole>& roles,
                      Remarks& remarks) {
  const std::string disk = std::filesystem::path(data_node.config.data_dir).parent_path();
  for (const HostRole& other : roles) {
    if (other.name == data_node.name) return;
    if (other.config.data_dir.empty() ||
        !MayShareDisk(DisksBeneath(disk), DisksBeneath(other.config.data_dir)))
      continue;
    return remarks.Note(
        absl::StrCat("warning: ", disk, " is on the same disk as ",
                     std::filesystem::path(other.config.data_dir).parent_path().string(),
                     ", so they fail together and count as one."));
  }
}

}  // namespace

absl::Status CheckPortsOfRole(const HostRole& role) {
  const std::string& metrics = role.config.metrics_listen;
  for (const auto& [listen, flag] : PortsOfRole(role.config)) {
    if (!IsPortTaken(listen)) continue;
    // A role opens the port of its metrics first, so this one runs already.
    if (role.written && (listen == metrics || metrics.empty() || IsPortTaken(metrics))) continue;
    if (!IsPortTaken(listen)) continue;  // the role has ended just now
    return absl::FailedPreconditionError(absl::StrCat(
        "port ", PortIn(listen), " is in use, and ", role.name, " needs it: stop ",
        flag == "--nfs-port" ? "the other NFS server" : "the program that `ss -ltnp` shows there",
        flag.empty() || role.written ? "" : ", or choose another port with " + flag));
  }
  return absl::OkStatus();
}

absl::Status CheckHostIsFit(const HostOptions& options, const std::vector<HostRole>& roles) {
  for (const HostRole& role : roles) {
    if (!options.no_start) OPENEFS_RETURN_IF_ERROR(CheckPortsOfRole(role));
    if (role.written) continue;
    const RoleConfig& config = role.config;
    const bool may_come_later = options.no_start || options.given_flags.contains("--wait");
    if (!may_come_later && !HasLocalAddress(BoundHost(config))) {
      return absl::FailedPreconditionError(
          BoundHost(config) +
          " is not an address of this host. If it leads here, as through NAT, "
          "pass the host's own address to --bind");
    }
    OPENEFS_RETURN_IF_ERROR(CheckNewDirectory(options, config.data_dir, config.reserve_bytes));
    OPENEFS_RETURN_IF_ERROR(CheckNewDirectory(options, config.index_dir, config.reserve_bytes));
  }
  return absl::OkStatus();
}

void WarnOfDoubtfulDisks(const HostOptions& options, const std::vector<HostRole>& roles,
                         Remarks& remarks) {
  if (options.disks.empty()) return;
  std::map<uint64_t, std::string> disks = {{VolumeIdOf("/"), "/"}};
  for (const HostRole& role : roles) {
    if (role.config.role != Role::kDataNode) continue;
    const std::string disk = std::filesystem::path(role.config.data_dir).parent_path();
    const auto [other, is_new] = disks.try_emplace(VolumeIdOf(disk), disk);
    if (role.written) continue;
    if (is_new) {
      WarnOfPartOfDisk(role, roles, remarks);
    } else {
      remarks.Note(absl::StrCat("warning: ", disk, " is on the same file system as ", other->second,
                                ", so they fill and fail together. Is its disk mounted?"));
    }
  }
}

}  // namespace openefs
