#include "host/setup/enrolled_role.h"

#include "host/connection/role_certificate.h"

namespace openefs {

absl::Status ApplyEnrolment(const control::Enrolled& cluster, const control::EnrolledRole& given,
                            const std::string& config_path, RoleConfig* config) {
  config->cluster_id = cluster.cluster_id;
  config->metadata_nodes = cluster.metadata_nodes;
  config->lease_seconds = cluster.lease_seconds;
  config->node_id = given.node_id;
  return InstallCertificate(given.credential, cluster.authority, config_path, config);
}

}  // namespace openefs
