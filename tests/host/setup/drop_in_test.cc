#include "host/setup/drop_in.h"

#include <catch2/catch.hpp>

namespace openefs {
namespace {

HostRole PackagedRole(Role role, const std::string& name) {
  HostRole made = NewHostRole({}, {}, "10.0.1.11", role, name);
  made.config.certificate = "/etc/openefs/certificates/" + name + "/own.pem";
  return made;
}

TEST_CASE("drop-in: a node waits for its disks, and sees none of the other roles' keys") {
  HostRole node = PackagedRole(Role::kDataNode, "datanode-disk1");
  node.config.data_dir = "/mnt/my disk/openefs";
  node.config.index_dir = "/mnt/ssd/openefs-index";
  CHECK(DropInText({}, node) == R"([Unit]
RequiresMountsFor="/mnt/my disk/openefs"
[Service]
ReadWritePaths="/mnt/my disk/openefs"
[Unit]
RequiresMountsFor="/mnt/ssd/openefs-index"
[Service]
ReadWritePaths="/mnt/ssd/openefs-index"
[Service]
Group=openefs-disks
SupplementaryGroups=openefs
TemporaryFileSystem=/etc/openefs:ro
BindReadOnlyPaths=/etc/openefs/datanode-disk1.yaml -/etc/openefs/datanode-disk1
BindPaths=/etc/openefs/certificates/datanode-disk1
)");
}

TEST_CASE("drop-in: only a directory below the package's own needs none") {
  HostRole node = PackagedRole(Role::kMetadata, "metadata");
  node.config.data_dir = "/var/lib/openefs/metadata";
  CHECK(DropInText({}, node).empty());
  node.config.data_dir = "/var/lib/openefs2/metadata";
  CHECK_THAT(DropInText({}, node), Catch::Contains("RequiresMountsFor"));
}

TEST_CASE("drop-in: paths that the units hide or cannot name are refused") {
  for (const char* path :
       {"/home/a", "/tmp", "/var/tmp/a", "/mnt/../root/a", "/mnt/100%", "/mnt/a\"b", "/mnt/a\nb"})
    CHECK(absl::IsFailedPrecondition(CheckUnitsCanSee(path)));
  for (const char* path : {"/mnt/my disk", "/homes/a", "/srv/tmp"})
    CHECK(CheckUnitsCanSee(path).ok());
}

}  // namespace
}  // namespace openefs
