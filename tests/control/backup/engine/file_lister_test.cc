#include "control/backup/engine/file_lister.h"

#include <algorithm>
#include <vector>

#include "tests/control/backup/engine/forged_point.h"
#include "tests/control/backup/repository/test_repository.h"

namespace openefs::control::repository_testing {
namespace {

struct ListedPoint : TestRepository, ForgedPoint {
  using Paths = std::vector<std::string>;

  ListedPoint() {
    Add(kRootInode, "home", 2, pb::DIRECTORY).set_spread(true);
    for (const uint32_t shard : {0, 1}) AddInode(PartOf(2, shard), pb::DIRECTORY);
    Add(PartOf(2, 0), "ann", 3, pb::DIRECTORY);
    Add(3, "a.pdf", 4, pb::REGULAR);
    Add(3, "empty", 5, pb::DIRECTORY);
    Add(PartOf(2, 1), "\xff.PDF", 6, pb::REGULAR);
    Add(kRootInode, ".pdf", 7, pb::SYMLINK).set_symlink_target("home");
  }

  // Each step is taken by a new lister, from the marker of the previous one.
  absl::StatusOr<Paths> List(const FileQuery& query, std::string marker = "") {
    if (!manifest.has_root()) manifest = Must(Store(repository, kSourceId));
    PointFiles files(repository, manifest);
    for (Paths paths;;) {
      FileLister lister(&files, query);
      OPENEFS_RETURN_IF_ERROR(lister.Start(marker));
      const auto file = Must(lister.Advance());
      if (file.has_value()) paths.push_back(file->path + (file->record.ok() ? "" : " damaged"));
      if (lister.done()) return paths;
      marker = lister.marker();
    }
  }

  pb::BackupManifest manifest;
};

}  // namespace

TEST_CASE_METHOD(ListedPoint, "file lister: listings and searches resume after every entry") {
  CHECK(Must(List({})) == Paths{"/home", "/.pdf"});
  CHECK(Must(List({"./home//"})) == Paths{"/home/ann", "/home/\xff.PDF"});
  CHECK(Must(List({"/home/ann/empty"})).empty());
  CHECK(Must(List({"/.pdf"})) == Paths{"/.pdf"});
  CHECK(Must(List({"/.pdf", "other"})).empty());
  CHECK(Must(List({"/", "*.pdf"})) == Paths{"/home/ann/a.pdf", "/.pdf"});
  CHECK(Must(List({"/home", "*.pdf", true})) == Paths{"/home/ann/a.pdf", "/home/\xff.PDF"});
}

TEST_CASE_METHOD(ListedPoint, "file lister: wrong paths, patterns and markers are refused") {
  for (const char* path : {"/none", "/home/..", "/.pdf/ann"})
    CHECK(absl::IsNotFound(List({path}).status()));
  CHECK(absl::IsInvalidArgument(List({"/", "home/*"}).status()));
  for (const char* marker : {"x", "-", "3-", "0-0", "2-0", "8-0", "18446744073709551615-0"})
    CHECK(absl::IsInvalidArgument(List({"/", "*"}, marker).status()));
}

TEST_CASE_METHOD(ListedPoint, "file lister: damage and loops are named, and hide no other file") {
  Add(3, "loop", 2, pb::DIRECTORY);
  Add(5, "a/b", 8, pb::REGULAR);
  inodes.erase(4);
  CHECK(Must(List({"/", "*.pdf"})) == Paths{"/home/ann/a.pdf damaged", "/home/ann/empty damaged",
                                            "/home/ann/loop damaged", "/.pdf"});
}

}  // namespace openefs::control::repository_testing
