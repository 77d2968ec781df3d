#include "common/config/role_config.h"

#include <catch2/catch.hpp>
#include <fstream>
#include <string>

#include "absl/strings/str_replace.h"
#include "tests/common/temp_dir.h"

namespace openefs {
namespace {

constexpr char kWhole[] = R"(# a comment
cluster_id: 00112233445566778899aabbccddeeff
az: az-a
node_id: 2
data_dir: /var/lib/openefs
calls_listen: 10.0.0.1:7001
metrics_listen: 10.0.0.1:9101
nfs_listen: [10.0.0.1, "fd00::1"]
nfs_port: 2050
lease_seconds: 15
read_leases: false
log_level: debug
metadata_nodes:
  - {id: 1, az: az-b, address: "meta-1.example:7000"}
  - id: 2
    az: az-a
    address: "[fd00::2]:7000"
)";

class ConfigFile {
 public:
  explicit ConfigFile(const std::string& text) { std::ofstream(path()) << text; }
  std::string path() const { return temp_ / "role.yaml"; }
  // The error's text behind "FILE:", or "" if there is none.
  std::string Error(Role role) const {
    const absl::Status status = LoadRoleConfig(role, path()).status();
    if (status.ok()) return "";
    CHECK(absl::IsInvalidArgument(status));
    const std::string text(status.message());
    CHECK(text.starts_with(path() + ":"));
    CHECK(text.find('\n') == std::string::npos);
    return text.substr(path().size() + 1);
  }

 private:
  TempDir temp_;
};

// The error of the whole file with one part replaced.
std::string ErrorWith(const std::string& part, const std::string& by, Role role = Role::kMetadata) {
  const std::string text = absl::StrReplaceAll(kWhole, {{part, by}});
  REQUIRE(text != kWhole);
  return ConfigFile(text).Error(role);
}

}  // namespace

TEST_CASE("every key is read") {
  const ConfigFile file(kWhole);
  const auto config = LoadRoleConfig(Role::kMetadata, file.path());
  REQUIRE(config.ok());
  CHECK(config->role == Role::kMetadata);
  CHECK(config->cluster_id ==
        std::string("\x00\x11\x22\x33\x44\x55\x66\x77\x88\x99\xaa\xbb\xcc\xdd\xee\xff", 16));
  CHECK(config->az == "az-a");
  CHECK(config->node_id == 2);
  CHECK(config->data_dir == "/var/lib/openefs");
  CHECK(config->calls_listen == "10.0.0.1:7001");
  CHECK(config->calls_advertise == "10.0.0.1:7001");
  CHECK(config->metrics_listen == "10.0.0.1:9101");
  CHECK(config->nfs_listen == std::vector<std::string>{"10.0.0.1", "fd00::1"});
  CHECK(config->nfs_port == 2050);
  CHECK(config->lease_seconds == 15);
  CHECK_FALSE(config->read_leases);
  CHECK(RoleConfig().read_leases);
  CHECK(config->log_level == LogLevel::kDebug);
  REQUIRE(config->metadata_nodes.size() == 2);
  CHECK(config->metadata_nodes[0].id == 1);
  CHECK(config->metadata_nodes[0].address == "meta-1.example:7000");
  CHECK(config->metadata_nodes[1].az == "az-a");
}

TEST_CASE("the optional keys of a role may be left out") {
  const std::string common =
      "cluster_id: 00112233445566778899aabbccddeeff\naz: a\n"
      "metadata_nodes: [{id: 1, az: a, address: \"h:1\"}]\n";
  CHECK(ConfigFile(common).Error(Role::kControl) == "");
  const std::string api = common + "api_listen: 10.0.0.1:2999\n";
  CHECK(ConfigFile(api).Error(Role::kControl) == "");
  const ConfigFile subnets(api + "region: eu-west-1\nsubnets: {a: 10.0.1.0/24, b: 10.0.2.0/24}\n");
  const auto control = LoadRoleConfig(Role::kControl, subnets.path());
  REQUIRE(control.ok());
  CHECK(control->api_listen == "10.0.0.1:2999");
  CHECK(control->region == "eu-west-1");
  REQUIRE(control->subnets.size() == 2);
  CHECK(control->subnets[1].az == "b");
  CHECK(control->subnets[1].cidr == "10.0.2.0/24");
  CHECK(ConfigFile(api + "subnets: {a: 10.0.1}\n").Error(Role::kControl) != "");
  CHECK(control->api_limits.file_systems == 1'000);
  const ConfigFile limits(api + "api_limits: {file_systems: 10000}\n");
  const auto limited = LoadRoleConfig(Role::kControl, limits.path());
  REQUIRE(limited.ok());
  CHECK(limited->api_limits.file_systems == 10'000);
  CHECK(limited->api_limits.access_points == 10'000);
  CHECK(ConfigFile(api + "api_limits: {files: 1}\n").Error(Role::kControl) != "");
  CHECK(ConfigFile(api + "api_limits: {tags: many}\n").Error(Role::kControl) != "");
  CHECK(ConfigFile(api + "subnets: [a]\n").Error(Role::kControl) != "");
  const std::string nfs = common + "nfs_listen: [127.0.0.1]\n";
  CHECK(ConfigFile(nfs).Error(Role::kFrontend) == "");
  CHECK(LoadRoleConfig(Role::kFrontend, ConfigFile(nfs).path())->nfs_port == 2049);
  CHECK(ConfigFile(nfs + "read_cache_bytes: 0\n").Error(Role::kFrontend) == "");
  CHECK(ConfigFile(nfs + "proxy_protocol_from: [10.0.0.0/24, \"fd00::7\"]\n")
            .Error(Role::kFrontend) == "");
  CHECK(ConfigFile(nfs + "proxy_protocol_from: [10.0.0.0/24, balancer]\n").Error(Role::kFrontend) ==
        "5: proxy_protocol_from: is not a CIDR block such as 10.0.1.0/24");
  CHECK(ConfigFile(nfs + "proxy_protocol_from: 10.0.0.0/24\n").Error(Role::kFrontend) ==
        "5: proxy_protocol_from: must be a list of 1 to 64 ranges of addresses");
  CHECK(LoadRoleConfig(Role::kFrontend, ConfigFile(nfs).path())->tcp_congestion_control == "cubic");
  CHECK(ConfigFile(nfs + "tcp_congestion_control: bbr\n").Error(Role::kFrontend) == "");
  CHECK(LoadRoleConfig(Role::kFrontend, ConfigFile(nfs).path())->read_delegations);
  const ConfigFile without(nfs + "read_delegations: false\n");
  CHECK_FALSE(LoadRoleConfig(Role::kFrontend, without.path())->read_delegations);
  const std::string store = common + "node_id: 1\ndata_dir: /d\ncalls_listen: h:1\n";
  CHECK(ConfigFile(store).Error(Role::kMetadata) == "");
  CHECK(ConfigFile(store).Error(Role::kDataNode) == "");
  CHECK(ConfigFile(store + "class: ia\n").Error(Role::kDataNode) == "");
  CHECK(ConfigFile(store + "class: [ia, cold]\n").Error(Role::kDataNode) != "");
  CHECK(ConfigFile(store + "index_dir: /d2\n").Error(Role::kDataNode) == "");
  CHECK_THAT(ConfigFile(store + "index_dir: /d/ssd\n").Error(Role::kDataNode),
             Catch::Contains("index_dir: lies in data_dir"));
  CHECK(ConfigFile(store + "class: []\n").Error(Role::kDataNode) != "");
  CHECK(ConfigFile(store + "metadata_cache_bytes: 8388608\n").Error(Role::kMetadata) == "");
  CHECK(ConfigFile(store + "metadata_cache_bytes: 8388607\n").Error(Role::kMetadata) != "");
  CHECK(ConfigFile(store + "segment_bytes: 8388608\nreserve_bytes: 0\ncalls_advertise: x:2\n")
            .Error(Role::kDataNode) == "");
}

TEST_CASE("a certificate and whom to trust belong together") {
  const std::string control =
      "cluster_id: 00112233445566778899aabbccddeeff\naz: a\n"
      "metadata_nodes: [{id: 1, az: a, address: \"h:1\"}]\n";
  const auto error = [&](const std::string& keys) {
    return ConfigFile(control + keys).Error(Role::kControl);
  };
  CHECK(error("certificate: /c.pem\ncluster_ca: /ca.pem\n") == "");
  CHECK(error("certificate: /c.pem\ncluster_ca: /ca.pem\ncertificate_key: /k.pem\n") == "");
  CHECK(error("certificate: /c.pem\n") == "4: certificate: needs cluster_ca as well");
  CHECK(error("cluster_ca: /ca.pem\n") == "4: cluster_ca: needs certificate as well");
  CHECK(error("certificate_key: /k.pem\n") == "4: certificate_key: needs certificate as well");
  CHECK(error("certificate: c.pem\ncluster_ca: /ca.pem\n") ==
        "4: certificate: must be an absolute path");
}

// Two disks of one host are two data nodes with one address and two ports.
TEST_CASE("a data node's host is the one that others reach, unless it is told") {
  const std::string common =
      "cluster_id: 00112233445566778899aabbccddeeff\naz: a\nnode_id: 1\ndata_dir: /d\n"
      "metadata_nodes: [{id: 1, az: a, address: \"h:1\"}]\n";
  const auto host = [&common](const std::string& keys) {
    const ConfigFile file(common + keys);
    return LoadRoleConfig(Role::kDataNode, file.path())->host;
  };
  CHECK(host("calls_listen: 10.0.0.1:7002\n") == "10.0.0.1");
  CHECK(host("calls_listen: \"[fd00::1]:7002\"\n") == "fd00::1");
  CHECK(host("calls_listen: 0.0.0.0:7002\ncalls_advertise: node-1:7002\n") == "node-1");
  CHECK(host("calls_listen: 10.0.0.1:7002\nhost: rack-7\n") == "rack-7");
  CHECK(host("calls_listen: 127.0.0.1:7002\n") == "");
}

TEST_CASE("the root key does not lie among the data") {
  const auto with_key = [](const std::string& path) {
    return ErrorWith("log_level: debug", "root_key_file: " + path);
  };
  CHECK_THAT(with_key("/var/lib/openefs/key"), Catch::Contains("move it out of data_dir"));
  CHECK_THAT(with_key("/var/../var/lib/openefs/a/key"), Catch::Contains("move it out of data_dir"));
  CHECK(with_key("/var/lib/openefs.key").empty());
}

TEST_CASE("a missing key is named") {
  CHECK(ErrorWith("az: az-a\nnode", "node").find("az: missing, a metadata needs it") !=
        std::string::npos);
  CHECK(ErrorWith("node_id: 2\n", "", Role::kDataNode).find("node_id: missing") !=
        std::string::npos);
  CHECK(ErrorWith("node_id: 2\n", "", Role::kControl) == "");
  CHECK(ErrorWith("nfs_listen: [10.0.0.1, \"fd00::1\"]\n", "", Role::kFrontend)
            .find("nfs_listen: missing") != std::string::npos);
}

TEST_CASE("what is wrong is told with line and key") {
  CHECK(ErrorWith("nfs_port", "nfs_prot") == "9: unknown key \"nfs_prot\"");
  CHECK(ErrorWith("nfs_port: 2050", "az: b") == "9: az: twice");
  CHECK(ErrorWith("2050", "65536") == "9: nfs_port: must be a whole number from 1 to 65535");
  CHECK(ErrorWith("2050", "-1") == "9: nfs_port: must be a whole number from 1 to 65535");
  CHECK(ErrorWith("2050", "0x10") == "9: nfs_port: must be a whole number from 1 to 65535");
  CHECK(ErrorWith("2050", "99999999999999999999") ==
        "9: nfs_port: must be a whole number from 1 to 65535");
  CHECK(ErrorWith("2050", "[2050]") == "9: nfs_port: must be a whole number from 1 to 65535");
  CHECK(ErrorWith(": 15", ": 0") == "10: lease_seconds: must be a whole number from 1 to 3600");
  CHECK(ErrorWith("leases: false", "leases: yes") == "11: read_leases: must be true or false");
  CHECK(ErrorWith("read_leases: false", "election_timeout_ms: 499") ==
        "11: election_timeout_ms: must be a whole number from 500 to 5000");
  CHECK(ErrorWith("00112233", "0011223") == "2: cluster_id: must be 32 hex digits");
  CHECK(ErrorWith("00112233", "0011223g") == "2: cluster_id: must be 32 hex digits");
  CHECK(ErrorWith("/var", "var") == "5: data_dir: must be an absolute path");
  CHECK(ErrorWith("az: az-a\nnode", "az:\nnode") == "3: az: has no value");
  CHECK(ErrorWith("0.1:7001", "0.1") == "6: calls_listen: must be host:port");
  CHECK(ErrorWith("0.1:7001", "0.1:0") == "6: calls_listen: must be host:port");
  CHECK(ErrorWith("0.1:7001", "0.1:7001x") == "6: calls_listen: must be host:port");
  CHECK(ErrorWith("10.0.0.1:7001", ":7001") == "6: calls_listen: must be host:port");
  CHECK(ErrorWith("10.0.0.1, ", "localhost, ") == "8: nfs_listen: must be a numeric address");
  CHECK(ErrorWith("log_level: debug", "log_level: loud") ==
        "12: log_level: must be debug, info, warning or error");
  CHECK(ErrorWith("id: 1", "id: 2") == "15: metadata_nodes: has the id of another node");
  CHECK(ErrorWith("id: 1", "idd: 1") == "14: metadata_nodes: unknown key idd");
  CHECK(ErrorWith("id: 1, ", "") == "14: metadata_nodes: must have id, az and address");
  CHECK(ErrorWith("node_id: 2", "node_id: 3") == "4: node_id: 3 is not one of metadata_nodes");
  CHECK(ErrorWith("\naz: az-a", "\naz: az-c") == "3: az: metadata_nodes has node 2 in az-a");
}

TEST_CASE("what is not YAML, or not a map, is told with its line") {
  CHECK(ConfigFile("az: [unclosed\n\n").Error(Role::kControl).find("not YAML") !=
        std::string::npos);
  CHECK(ConfigFile("").Error(Role::kControl).find("must be a map") != std::string::npos);
  CHECK(ConfigFile("- a\n- b\n").Error(Role::kControl) == "1: must be a map of keys");
  CHECK(ConfigFile("? [a, b]\n: c\n").Error(Role::kControl) == "1: unknown key \"\"");
  CHECK(ConfigFile(std::string("az: \0\x01\xff", 7)).Error(Role::kControl) != "");
  CHECK(ConfigFile(std::string(100'000, '[')).Error(Role::kControl).find("not YAML") !=
        std::string::npos);
}

TEST_CASE("a file that cannot be read is named") {
  TempDir temp;
  const auto missing = LoadRoleConfig(Role::kControl, temp / "none.yaml");
  CHECK(absl::IsNotFound(missing.status()));
  CHECK(std::string(missing.status().message()).find("none.yaml") != std::string::npos);
  CHECK_FALSE(LoadRoleConfig(Role::kControl, temp.path()).ok());
}

TEST_CASE("the former names of keys are still read") {
  CHECK(ErrorWith("calls_listen", "rpc_advertise: a:1\nrpc_listen") == "");
  CHECK_THAT(ErrorWith("calls_listen", "rpc_listen: a:1\ncalls_listen"), Catch::Contains("twice"));
}

TEST_CASE("names must be UTF-8, and paths may have any bytes", "[text]") {
  CHECK(ErrorWith("\naz: az-a", "\naz: k\xf6ln") == "3: az: must be valid UTF-8");
  CHECK_THAT(ErrorWith("az-b", "k\xf6ln"), Catch::Contains("must be valid UTF-8"));
  for (const char* line : {"region: \xf6", "host: \xf6", "dns_suffix: \xf6",
                           "subnets: {\xf6: 10.0.1.0/24}", "kms: {region: a, key: \xf6}"}) {
    CHECK_THAT(ErrorWith("log_level: debug", line), Catch::Contains("must be valid UTF-8"));
  }
  CHECK(ErrorWith("az-b", "k\u00f6ln").empty());
  CHECK(ErrorWith("/var/lib/openefs", "/home/j\xf6rg").empty());
}

}  // namespace openefs
