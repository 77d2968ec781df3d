// What a data node reports of a sick disk.
#include <catch2/catch.hpp>

#include "common/disk/sick_disk_detector.h"
#include "tests/common/temp_dir.h"
#include "tests/datastore/node_driver.h"
#include "tests/disk/stalling_file_system.h"

namespace openefs::datastore {

TEST_CASE("an idle data node reports a hung disk, a read-only disk and their recovery") {
  const TempDir directory;
  StallingFileSystem disk;
  LocalDataNodeOptions options = NodeOptions(directory.path(), &disk);
  options.node.watch_disk = true;
  const auto node = OpenNode(options);
  disk.Set(StallingFileSystem::Fault::kHung);
  CHECK(Eventually([&] { return node->Status().disk_latency_ms() >= 200; }));
  disk.Set(StallingFileSystem::Fault::kReadOnly);
  CHECK(Eventually([&] { return node->Status().disk_latency_ms() == kFailedDiskMs; }));
  disk.Set(StallingFileSystem::Fault::kNone);
  CHECK(Eventually([&] { return node->Status().disk_latency_ms() < kFailedDiskMs; }));
  CHECK(Put(*node, Fragment(1), "bytes").ok());
}

}  // namespace openefs::datastore
