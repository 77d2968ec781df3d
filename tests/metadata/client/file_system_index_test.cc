#include "metadata/client/file_system_index.h"

#include <catch2/catch.hpp>

#include "proto/efs.pb.h"

namespace openefs::metadata {
namespace {

TEST_CASE("only some news of a file system matter to those who have mounted it") {
  FileSystemIndex index;
  pb::EfsFileSystem fs;
  uint64_t revision = 0;
  const auto takes = [&] { return index.Take({"key", ++revision, fs.SerializeAsString()}); };
  CHECK(takes());
  CHECK(index.KeyOf(7).empty());
  fs.set_fs_id(7);
  CHECK(takes());
  CHECK(index.KeyOf(7) == "key");
  fs.set_access_points(5);
  CHECK_FALSE(takes());
  fs.add_tags()->set_key("Name");
  CHECK(takes());
  fs.set_policy("{}");
  CHECK(takes());
  fs.add_data_keys("encrypted");
  CHECK(takes());
  fs.set_state(pb::EFS_DELETING);
  CHECK(takes());
  CHECK_FALSE(takes());
  CHECK(index.Take({"key", 0, ""}));
  CHECK_FALSE(index.Take({"key", 0, ""}));
}

}  // namespace
TEST_CASE("a damaged record of a file system does not pass for a missing one", "[text]") {
  FileSystemIndex index;
  CHECK(index.Take({"file-system/1/fs-1", 1, "\xff"}));
  CHECK(index.HasName("fs-1"));
  CHECK(index.HasUnreadable());
  index.Take({"file-system/1/fs-1", 0, ""});
  CHECK_FALSE(index.HasUnreadable());
}

}  // namespace openefs::metadata
