// model_test.cc takes ACLs through restores and replicas.
#include "metadata/contract/change_rows.h"
#include "tests/common/acl/acl_of.h"
#include "tests/transfer/volume.h"

namespace openefs::transfer_test {
namespace {

struct VolumeWithAcl {
  VolumeWithAcl() {
    REQUIRE(source.MakeFile("/f") == pb::FS_OK);
    REQUIRE(source.SetAcls("/f", "u::6,u:2:6,g::0,m::6,o::0") == pb::FS_OK);
    stream = source.Send(metadata::kEmptyState, source.Snapshot().number());
  }

  World world;
  Volume source{&world, 1};
  Stream stream;
};

TEST_CASE_METHOD(VolumeWithAcl, "acl: a reader of a stream that ignores it opens nothing") {
  const auto& rows = stream.at(0).second.rows();
  const auto row = std::ranges::find_if(rows, metadata::BringsAcls);
  REQUIRE(row != rows.end());
  pb::InodeRecord record;
  REQUIRE(record.ParseFromString(row->value()));
  CHECK(record.mode() == 0600);
  metadata::RestoreMask(&record);
  CHECK(record.mode() == 0660);
}

TEST_CASE_METHOD(VolumeWithAcl, "acl: a cluster that is not upgraded refuses a stream with one") {
  World old(metadata::MakeMemoryKv(), metadata::kRulesAcls - 1);
  Volume sink(&old, 1);
  const absl::Status status = WriteStream(sink.Receive(metadata::kEmptyState, false), stream);
  CHECK(status.message() == "Storing ACLs needs `openefs cluster upgrade` first.");
}

TEST_CASE("acl: every stripe of a directory enforces it and passes it on, and so does .snapshot") {
  World world;
  Volume volume(&world, 4);
  REQUIRE(volume.Mkdir("/d") == pb::FS_OK);
  const bool is_set_first = GENERATE(false, true);
  const auto spread = [&] { REQUIRE(volume.At("/d", "spread_directory {}").error() == pb::FS_OK); };
  if (!is_set_first) spread();
  REQUIRE(volume.SetAcls("/d", "u::7,u:2:7,g::0,m::7,o::0,d:u::7,d:u:3:4,d:g::0,d:m::7,d:o::0") ==
          pb::FS_OK);
  if (is_set_first) spread();
  volume.Snapshot();
  volume.credentials.set_gid(volume.At("/d", "get_attr {}").attributes().gid());
  for (int i = 0; i < 16; ++i) {
    const std::string path = "/d/" + std::to_string(i);
    volume.credentials.set_uid(3);
    CHECK(volume.Mkdir(path) == pb::FS_ACCESS);
    volume.credentials.set_uid(2);
    REQUIRE(volume.Mkdir(path) == pb::FS_OK);
  }
  const pb::FileRef list = volume.Handle("/d/.snapshot");
  const std::string read = "read_dir { max_entries: 99 max_bytes: 65536 want_attributes: true ";
  int listed = 0;
  for (pb::ReadDirResult page; !page.end();) {
    const uint64_t cookie = page.entries().empty() ? 0 : page.entries().rbegin()->cookie();
    page = volume.At("/d", absl::StrCat(read, "want_acls: true cookie: ", cookie, "}")).read_dir();
    for (const auto& entry : page.entries())
      listed += acl::AclsOf(entry.attributes()).access.contains({acl::Tag::kUser, 3}) ? 1 : 0;
  }
  CHECK(listed == 16);
  CHECK(volume.Run({ops::PutFile(list), ParseOperation(read + "}")}).error() == pb::FS_OK);
  volume.credentials.set_uid(3);
  CHECK(volume.Run({ops::PutFile(list), ParseOperation(read + "}")}).error() == pb::FS_ACCESS);
}

}  // namespace
}  // namespace openefs::transfer_test
