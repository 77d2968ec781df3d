#include "control/file_systems/metering/tree_usage.h"

#include <catch2/catch.hpp>

#include "control/core/records/meters.h"
#include "control/file_systems/metering/owner_usage.h"
#include "tests/control/support/groups.h"

namespace openefs::control {
namespace {

using namespace metadata::testing;

pb::Operation Make(pb::FileType type, const std::string& name) {
  pb::Operation make;
  make.mutable_create()->set_type(type);
  make.mutable_create()->set_name(name);
  return make;
}

}  // namespace

TEST_CASE("a tree is measured page by page, and a file with two names counts once") {
  Groups groups;
  const auto run = [&](std::vector<pb::Operation> operations) {
    const pb::FsError error = groups.namespaces.Run(std::move(operations)).error();
    REQUIRE(error == pb::FS_OK);
  };
  const auto measure = [&](const char* path, bool stop = false) {
    return MeasureTree(groups, kFs, path, [&] { return stop; });
  };
  run({PutRoot(), Make(pb::DIRECTORY, "wide")});
  for (int i = 0; i < 1'100; ++i) {
    run({PutRoot(), Lookup("wide"), Make(pb::DIRECTORY, std::to_string(i)), Make(pb::FIFO, "f")});
  }
  pb::Operation save;
  save.mutable_save_file();
  pb::Operation link;
  link.mutable_link()->set_new_name("second");
  run({PutRoot(), Make(pb::FIFO, "first"), save, PutRoot(), Lookup("wide"), link});

  CHECK(measure("/")->DebugString() == ReadMeters(groups, {kFs}).at(kFs).usage().DebugString());
  CHECK(measure("wide/")->inodes() == 2'202);
  CHECK(measure("/wide/./7/f")->inodes() == 1);
  CHECK(absl::IsNotFound(measure("/none/below").status()));
  CHECK(absl::IsInvalidArgument(measure("/wide/..").status()));
  CHECK(absl::IsCancelled(measure("/", true).status()));

  run({PutRoot(), Lookup("wide"), Lookup("1099"), Make(pb::FIFO, "g")});
  const TreeUsage wide = MeasureChildren(groups, kFs, "wide", 2, [] { return false; }).value();
  CHECK(wide.children == 1'101);
  REQUIRE(wide.largest_children.size() == 2);
  CHECK(wide.largest_children[0].name == "1099");
  CHECK(wide.largest_children[0].usage.inodes() == 3);
  CHECK(wide.largest_children[1].name == "0");
}

TEST_CASE("owners are counted in steps, and each name of a file has its share") {
  Groups groups;
  const auto run = [&](std::vector<pb::Operation> operations) {
    const pb::FsError error = groups.namespaces.Run(std::move(operations)).error();
    REQUIRE(error == pb::FS_OK);
  };
  run({PutRoot(), Make(pb::DIRECTORY, "wide")});
  for (int i = 0; i < 600; ++i) {
    pb::Operation file = Make(pb::FIFO, "f");
    file.mutable_create()->mutable_attributes()->set_uid(1 + i % 3);
    file.mutable_create()->mutable_attributes()->set_gid(9);
    run({PutRoot(), Lookup("wide"), Make(pb::DIRECTORY, std::to_string(i)), file});
  }
  pb::Operation save;
  save.mutable_save_file();
  pb::Operation link;
  link.mutable_link()->set_new_name("second");
  run({PutRoot(), Lookup("wide"), Lookup("0"), Lookup("f"), save, PutRoot(), link});

  const auto count = [&](const char* path) {
    pb::TreePosition position;
    OwnerUsage usage;
    StopSignal signal;
    REQUIRE(BeginOwnerCount(groups, kFs, path, position, usage).ok());
    while (!position.unread().empty())
      REQUIRE(
          ContinueOwnerCount(groups, kFs, *SystemClock::Get(), signal, 0, position, usage).ok());
    return usage;
  };
  const OwnerUsage all = count("/");
  CHECK(all.users.at(0).files == 602);
  CHECK(all.users.at(1).files == 200);
  CHECK(all.groups.at(9).bytes == 600 * 4'096);
  CHECK(count("/wide").users.at(1).files == 199.5);
  CHECK(count("/wide/1/f").users.size() == 1);
}

}  // namespace openefs::control
