#include "tests/metadata/state/test_group.h"
#include "tests/shards/tree.h"

namespace openefs::shards {

TEST_CASE("in every shard only the creator repeats an exclusive creation") {
  Tree tree;
  const pb::FileRef directory = GENERATE(true, false) ? tree.root : tree.in[2];
  const auto create_as = [&](const std::string& host, uint64_t boot) {
    pb::Operation open = metadata::testing::Open("lock", 3, "o", pb::Open::EXCLUSIVE);
    open.mutable_open()->set_verifier(5);
    Slot slot{tree.cluster.Mount(host, boot)};
    return Last(tree.Send(slot.Next({metadata::testing::PutFile(directory), open}))).error();
  };
  REQUIRE(create_as("creator", 1) == pb::FS_OK);
  CHECK(create_as("clone", 1) == pb::FS_EXIST);
  CHECK(create_as("creator", 1) == pb::FS_OK);  // a new session
  CHECK(create_as("creator", 2) == pb::FS_EXIST);
  CHECK(create_as("creator", 1) == pb::FS_OK);  // a new client id
}

}  // namespace openefs::shards
