#include "common/config/print_role_config.h"

#include <catch2/catch.hpp>
#include <fstream>
#include <string>

#include "tests/common/temp_dir.h"

namespace openefs {
namespace {

RoleConfig Example(Role role) {
  RoleConfig config;
  config.role = role;
  config.cluster_id = std::string("\x00\x01\"\\\x7f\xff......... ", 16);
  config.az = "az-a";
  config.metadata_nodes = {{1, "az-a", "10.0.0.1:7001"},
                           {7, "az b: \"c\" # d\n", "[fd00::2]:7001"}};
  config.node_id = role == Role::kMetadata ? 1 : 9;
  config.data_dir = "/var/lib/open efs/\\x";
  config.calls_listen = "10.0.0.1:7002";
  config.nfs_listen = {"10.0.0.1", "fd00::1"};
  config.certificate = "/etc/openefs/certificates/own.pem";
  config.certificate_key = "/etc/openefs/own key.pem";
  config.cluster_ca = "/etc/openefs/certificates/ca.pem";
  config.kms = ParseKmsSettings("region=eu-central-1,key=alias/a,profile=\"b\"").value();
  return config;
}

RoleConfig Reread(const RoleConfig& config) {
  const TempDir temp;
  const std::string path = temp / "role.yaml";
  std::ofstream(path) << PrintRoleConfig(config);
  absl::StatusOr<RoleConfig> read = LoadRoleConfig(config.role, path);
  INFO(PrintRoleConfig(config));
  INFO(read.status().ToString());
  REQUIRE(read.ok());
  return *read;
}

void CheckCommon(const RoleConfig& read, const RoleConfig& written) {
  CHECK(read.cluster_id == written.cluster_id);
  CHECK(read.az == written.az);
  REQUIRE(read.metadata_nodes.size() == written.metadata_nodes.size());
  for (size_t i = 0; i < read.metadata_nodes.size(); ++i) {
    CHECK(read.metadata_nodes[i].id == written.metadata_nodes[i].id);
    CHECK(read.metadata_nodes[i].az == written.metadata_nodes[i].az);
    CHECK(read.metadata_nodes[i].address == written.metadata_nodes[i].address);
  }
  CHECK(read.metrics_listen == written.metrics_listen);
  CHECK(read.log_level == written.log_level);
  CHECK(read.certificate == written.certificate);
  CHECK(read.certificate_key == written.certificate_key);
  CHECK(read.cluster_ca == written.cluster_ca);
}

}  // namespace

TEST_CASE("what was printed is read back, whatever is in it") {
  for (const Role role : {Role::kMetadata, Role::kDataNode, Role::kFrontend, Role::kControl}) {
    const RoleConfig written = Example(role);
    CheckCommon(Reread(written), written);
  }
}

TEST_CASE("the names of the API are read back") {
  RoleConfig api = Example(Role::kControl);
  api.api_listen = "0.0.0.0:2999";
  api.api_names = {"*.storage.svc", "files.example.com", "10.0.0.9"};
  CHECK(Reread(api).api_names == api.api_names);
}

TEST_CASE("the keys of each role are read back") {
  RoleConfig node = Example(Role::kDataNode);
  node.calls_advertise = "node.example:7002";
  node.index_dir = "/mnt/ssd/openefs-index";
  node.segment_bytes = 8 << 20;
  node.reserve_bytes = 0;
  node.storage_classes = {"ia", "archive"};
  node.host = "rack-7";
  node.metrics_listen = "10.0.0.1:9102";
  node.log_level = LogLevel::kWarning;
  const RoleConfig read = Reread(node);
  CheckCommon(read, node);
  CHECK(read.node_id == node.node_id);
  CHECK(read.data_dir == node.data_dir);
  CHECK(read.calls_listen == node.calls_listen);
  CHECK(read.calls_advertise == node.calls_advertise);
  CHECK(read.index_dir == node.index_dir);
  CHECK(read.segment_bytes == node.segment_bytes);
  CHECK(read.reserve_bytes == node.reserve_bytes);
  CHECK(read.storage_classes == node.storage_classes);
  CHECK(read.host == node.host);

  RoleConfig replica = Example(Role::kMetadata);
  replica.metadata_cache_bytes = 64 << 20;
  CHECK(Reread(replica).metadata_cache_bytes == replica.metadata_cache_bytes);

  RoleConfig front_end = Example(Role::kFrontend);
  front_end.nfs_port = 12049;
  front_end.lease_seconds = 7;
  front_end.mount_target_interface = "eth0";
  front_end.read_cache_bytes = 0;
  front_end.io_depth_bytes = 2 << 20;
  front_end.tcp_congestion_control = "system";
  front_end.read_delegations = false;
  front_end.tls_certificate = "/etc/openefs/tls.pem";
  front_end.tls_key = "/etc/openefs/tls.key";
  front_end.dns_suffix = "example.com";
  front_end.proxy_protocol_from = {"10.0.0.0/24", "fd00::7"};
  CHECK(Reread(front_end).nfs_listen == front_end.nfs_listen);
  CHECK(Reread(front_end).nfs_port == front_end.nfs_port);
  CHECK(Reread(front_end).proxy_protocol_from == front_end.proxy_protocol_from);
  CHECK(Reread(front_end).lease_seconds == front_end.lease_seconds);
  CHECK(Reread(front_end).mount_target_interface == front_end.mount_target_interface);
  CHECK(Reread(front_end).io_depth_bytes == front_end.io_depth_bytes);
  CHECK(Reread(front_end).read_cache_bytes == front_end.read_cache_bytes);
  CHECK(Reread(front_end).tcp_congestion_control == front_end.tcp_congestion_control);
  CHECK_FALSE(Reread(front_end).read_delegations);
  CHECK(Reread(front_end).tls_certificate == front_end.tls_certificate);
  CHECK(Reread(front_end).tls_key == front_end.tls_key);
  CHECK(Reread(front_end).dns_suffix == front_end.dns_suffix);
  CHECK_FALSE(Reread(front_end).dns_port.has_value());
  front_end.dns_port = 0;
  front_end.dns_listen = {"10.0.0.53"};
  front_end.dns_networks = {{"az-a", "10.1.0.0/16"}, {"az-a", "fd00::/64"}};
  CHECK(Reread(front_end).dns_port == front_end.dns_port);
  CHECK(Reread(front_end).dns_listen == front_end.dns_listen);
  CHECK(Reread(front_end).dns_networks.at(1).cidr == "fd00::/64");
  CHECK(Reread(front_end).dns_networks.at(1).az == "az-a");
}

}  // namespace openefs
