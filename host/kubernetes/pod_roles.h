// The roles of a pod. Their identities are configuration files on its volume, as a host has them
// in /etc/openefs. The files that the roles read are made from those and the chart's settings
// whenever the pod starts.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "control/cluster/enrolment/enrol.h"
#include "host/setup/host_roles.h"

namespace openefs {

// Where the chart mounts its volumes.
inline constexpr char kPodStateDirectory[] = "/var/lib/openefs";
inline constexpr char kPodConfigDirectory[] = "/etc/openefs";
inline constexpr char kPodRootKeyFile[] = "/run/openefs/keys/root-key";

struct PodOptions {
  std::string pod;                 // its name, and its address
  std::vector<std::string> disks;  // each is mounted at /disks/NAME
  bool has_mirror = false;         // the metadata node's container mounts the disks
  bool has_ipv6_service = false;
};
std::string StatefulSetOf(const PodOptions& options);

// In the order of ReadHostRoles, with the data nodes of disks that the pod no longer has.
absl::StatusOr<std::vector<HostRole>> ReadPodRoles();
// Null: there is none.
const HostRole* FindPodRole(const std::vector<HostRole>& roles, const std::string& name);

// Without anything that only the cluster knows.
HostRole NewPodRole(const PodOptions& options, const std::string& zone, Role role);
// Its ports follow from the disk's position in the list.
HostRole NewPodDataNode(const PodOptions& options, const std::string& zone, size_t nth);
std::string PodMirrorDirectory(const PodOptions& options);

// Gives the role its id and certificate, and stores it on the volume.
absl::Status StoreEnrolledRole(const control::Enrolled& cluster, const control::EnrolledRole& given,
                               HostRole* role);
absl::Status StorePodRole(const HostRole& role);
std::string StoredPodRolePath(const std::string& name);
// Where that file goes when the cluster has removed the data node. The disk then stays unused.
std::string RemovedPodRolePath(const std::string& name);

// Writes the files that the roles read. INVALID_ARGUMENT: a setting is wrong.
absl::Status WritePodConfigs(const PodOptions& options);
// Whether it would accept these keys of the chart's value `config`. Writes a temporary file.
absl::Status CheckPodSettings(Role role, const std::string& settings);

// The number of hosts that a cluster waits for, from the pod that founds it to its agent.
absl::Status WriteInitialHosts(size_t hosts);
absl::StatusOr<uint32_t> ReadInitialHosts();

}  // namespace openefs
