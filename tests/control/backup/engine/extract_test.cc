#include "control/backup/engine/extract.h"
#include "common/acl/file_acls.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <fstream>
#include <vector>

#include "control/web/object_store/descriptor.h"
#include "tests/common/acl/acl_of.h"
#include "tests/common/directory_contents.h"
#include "tests/control/backup/engine/forged_point.h"
#include "tests/control/backup/repository/test_repository.h"

namespace openefs::control::repository_testing {
namespace {

struct Extraction : TestRepository, ForgedPoint {
  absl::Status Extract(std::vector<std::string> paths = {}) {
    if (!manifest.has_root()) manifest = Must(Store(repository, kSourceId));
    const auto on_error = [this](const absl::Status& error) { errors += error.ToString(); };
    return ExtractPoint(repository, manifest,
                        {.target = target, .paths = std::move(paths), .on_error = on_error})
        .status();
  }

  DataByKey Extracted() const {
    DataByKey files;
    for (const auto& [path, bytes] : DirectoryContents(target))
      files[path.substr(target.size() + 1)] = bytes;
    return files;
  }

  TempDir scratch;
  const std::string target = scratch / "target";
  pb::BackupManifest manifest;
  std::string errors;
};

struct stat StatOfLocalPath(const std::string& path) {
  struct stat info {};
  REQUIRE(::lstat(path.c_str(), &info) == 0);
  return info;
}

}  // namespace

TEST_CASE_METHOD(Extraction, "extract: a malformed point changes nothing outside the target") {
  std::ofstream(scratch / "outside") << "untouched";
  const struct stat before = StatOfLocalPath(scratch / "outside");
  Add(kRootInode, "to-file", 2, pb::SYMLINK).set_symlink_target("../outside");
  Add(kRootInode, "second-name", 2, pb::SYMLINK);
  Add(kRootInode, "to-parent", 3, pb::SYMLINK).set_symlink_target("..");
  SECTION("names") {
    Add(kRootInode, GENERATE(as<std::string>(), "../new", "to-parent/new", "to-file", "..", ""), 9,
        pb::REGULAR);
    AddExtent(9, 0, "changed");
  }
  SECTION("an absolute name") { Add(kRootInode, scratch / "new", 9, pb::REGULAR); }
  SECTION("a directory with the name of a link") {
    Add(kRootInode, "to-parent", 8, pb::DIRECTORY);
    Add(8, "new", 9, pb::REGULAR);
  }
  SECTION("a directory inside itself") {
    Add(kRootInode, "loop", 8, pb::DIRECTORY);
    Add(8, "loop", GENERATE(as<InodeId>(), 8, 1), pb::DIRECTORY);
  }
  CHECK(absl::IsDataLoss(Extract()));
  CHECK_FALSE(std::filesystem::exists(scratch / "new"));
  CHECK(DirectoryContents(scratch.path())[scratch / "outside"] == "untouched");
  const struct stat after = StatOfLocalPath(scratch / "outside");
  CHECK(std::tie(after.st_mode, after.st_nlink, after.st_mtime) ==
        std::tie(before.st_mode, before.st_nlink, before.st_mtime));
}

TEST_CASE_METHOD(Extraction, "extract: files get their ACLs, and none from around the target") {
  acl::FileAcls local;
  const auto held = [](const std::string& path) {
    return FileDescriptor(::open(path.c_str(), O_PATH));
  };
  Must(local.Write(held(scratch.path()).get(),
                   acl::AclsOfText("u::7,g::0,o::0,d:u::7,d:u:9:7,d:g::0,d:m::7,d:o::0")));
  const std::string access = "user::rwx,user:2:rwx,group::---,mask::r-x,other::---";
  const std::string defaults = ",default:user::rwx,default:group::r-x,default:other::---";
  const auto add = [&](InodeId parent, const char* name, InodeId id, pb::FileType type,
                       const std::string& entries) {
    pb::InodeRecord& record = Add(parent, name, id, type);
    const pb::Acls acls = acl::StoredAclsOfText(entries);
    acl::SetAccessAcl(acls.access(), &record);
    if (acls.has_default_acl()) *record.mutable_default_acl() = acls.default_acl();
    record = metadata::PortableInode(id, record);
  };
  add(kRootInode, "project", 2, pb::DIRECTORY, access + defaults);
  add(2, "file", 3, pb::REGULAR, access);
  add(2, "pipe", 4, pb::FIFO, access);
  Add(2, "plain", 5, pb::REGULAR);
  Must(Extract());
  const auto text_of = [&](const char* path) {
    return acl::ShortText(Must(local.Read(held(target + path).get())).acls);
  };
  CHECK(text_of("/project") == access + defaults);
  CHECK(text_of("/project/file") == access);
  CHECK(text_of("/project/pipe") == access);
  CHECK(text_of("/project/plain") == "user::rwx,group::r-x,other::r-x");
}

TEST_CASE_METHOD(Extraction, "extract: truncated extents are holes, and stripes one directory") {
  Add(kRootInode, "striped", 2, pb::DIRECTORY).set_spread(true);
  AddInode(PartOf(2, 0), pb::DIRECTORY).mutable_mtime()->set_seconds(77);
  AddInode(PartOf(2, 1), pb::DIRECTORY);
  Add(2, "old", 3, pb::REGULAR);
  Add(PartOf(2, 0), "empty", 4, pb::REGULAR);
  const InodeId cut = MakeInodeId(1, 5);
  pb::InodeRecord& record = Add(PartOf(2, 1), "cut", cut, pb::REGULAR);
  record.add_cuts()->set_offset(2);
  record.mutable_cuts(0)->set_generation(5);
  AddExtent(cut, 0, "ab");
  AddExtent(cut, 2, "dead");
  AddExtent(cut, 6, "new", 5);
  AddExtent(cut, 20, "beyond the size");
  record.set_size(10);
  DataByKey expected = {{"striped", ""}, {"striped/cut", std::string("ab\0\0\0\0new\0", 10)}};
  SECTION("by path") { Must(Extract({"/striped/cut"})); }
  SECTION("a path inside another") {
    Must(Extract({"/striped/cut", "./striped/"}));
    expected.insert({{"striped/old", ""}, {"striped/empty", ""}});
  }
  CHECK(Extracted() == expected);
  CHECK(StatOfLocalPath(target + "/striped").st_mtime == 77);
}

TEST_CASE_METHOD(Extraction, "extract: a damaged file is named and left out, the rest is saved") {
  Add(kRootInode, "damaged", 2, pb::REGULAR);
  AddExtent(2, 0, "a good start");
  AddExtent(2, 100, random.Bytes(500));
  Add(kRootInode, "intact", 3, pb::REGULAR);
  AddExtent(3, 0, "in the tree");
  CHECK(absl::IsNotFound(Extract({"/intact/below"})));
  CHECK_FALSE(std::filesystem::exists(target));
  for (const std::string& name : Objects()) {
    if (name != Pack(repository, kSourceId, manifest.root().chunk().pack()).name())
      Must(store->Delete(name));
  }
  CHECK(absl::IsDataLoss(Extract()));
  CHECK_THAT(errors, Catch::Contains("/damaged: backup object packs/"));
  CHECK(Extracted() == DataByKey{{"intact", "in the tree"}});
  CHECK_THAT(Extract().ToString(), Catch::Contains("File exists"));
}

TEST_CASE_METHOD(Extraction, "extract: files that directories share packs with take few requests") {
  DataByKey expected;
  for (InodeId parent = 2; parent < 12; ++parent) {
    Add(kRootInode, std::to_string(parent), parent, pb::DIRECTORY);
    expected[std::to_string(parent)] = "";
  }
  for (InodeId file = 100; file < 400; ++file) {
    const InodeId parent = 2 + file % 10;
    Add(parent, std::to_string(file), file, pb::REGULAR);
    AddExtent(file, 0,
              expected[std::to_string(parent) + "/" + std::to_string(file)] = random.Bytes(10'000));
  }
  Add(kRootInode, "link", 100, pb::REGULAR);
  expected["link"] = expected["2/100"];
  Must(Extract());
  CHECK((Extracted() == expected));
  CHECK(StatOfLocalPath(target + "/link").st_nlink == 2);
  CHECK(store->calls < 10);
}

}  // namespace openefs::control::repository_testing
