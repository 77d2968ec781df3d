#include "host/setup/preflight.h"

#include <catch2/catch.hpp>
#include <limits>

#include "common/calls/channel.h"
#include "host/setup/unused_flags.h"
#include "tests/host/connection/recorded_remarks.h"
#include "tests/host/setup/temp_host.h"

namespace openefs {
namespace {

TEST_CASE("preflight: a port in use is refused, unless the role itself has it") {
  const auto other = calls::MakeServer(nullptr);
  REQUIRE(other->Start("127.0.0.1:0").ok());
  HostRole role{"frontend", {}, /*written=*/false};
  role.config.role = Role::kFrontend;
  role.config.nfs_listen = {"127.0.0.1"};
  role.config.nfs_port = static_cast<uint16_t>(other->port());
  CHECK_THAT(CheckPortsOfRole(role).ToString(), Catch::Contains("another port with --nfs-port"));
  role.written = true;
  CHECK(CheckPortsOfRole(role).ok());
  role.config.metrics_listen = "127.0.0.1:0";  // free, so this role does not run
  CHECK_THAT(CheckPortsOfRole(role).ToString(), Catch::Contains("stop the other NFS server"));
}

TEST_CASE("preflight: a new node needs more room than its reserve, but an adopted one does not") {
  TempHost host;
  host.options.roles = {"datanode"};
  REQUIRE(host.Plan().ok());
  RoleConfig& node = host.roles.front().config;
  node.calls_listen = node.metrics_listen = "127.0.0.1:0";
  node.reserve_bytes = 0;
  CHECK(CheckHostIsFit(host.options, host.roles).ok());
  node.reserve_bytes = std::numeric_limits<int64_t>::max();
  CHECK_THAT(CheckHostIsFit(host.options, host.roles).ToString(), Catch::Contains("in reserve"));
  host.options.adopts = true;
  CHECK(CheckHostIsFit(host.options, host.roles).ok());
}

TEST_CASE("preflight: a new disk on the file system of another is noted") {
  TempHost host;
  host.options.roles = {"datanode"};
  host.options.disks = {host.Directory("a")};
  REQUIRE(host.Plan().ok());
  host.Write();
  host.options.disks = {host.Directory("b")};
  REQUIRE(host.Plan().ok());
  RecordedRemarks remarks;
  WarnOfDoubtfulDisks(host.options, host.roles, remarks);
  REQUIRE(remarks.notes.size() == 1);
  CHECK_THAT(remarks.notes[0],
             Catch::Contains(host.Directory("b") + " is on the same file system"));
}

TEST_CASE("preflight: a flag that an existing role would ignore is refused") {
  TempHost host;
  REQUIRE(host.Plan().ok());
  RecordedRemarks remarks;
  host.options.given_flags = {"--data-dir", "--nfs-port"};
  CHECK(CheckHostFlagsApply(host.options, host.roles, remarks).ok());
  host.options.data_dir = host.Directory("dat");
  CHECK_THAT(CheckHostFlagsApply(host.options, host.roles, remarks).ToString(),
             Catch::Contains("--data-dir differs"));
}

}  // namespace
}  // namespace openefs
