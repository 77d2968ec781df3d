// Files that lose their last name in another shard than their own.
#include "tests/metadata/state/data_operations.h"
#include "tests/shards/tree.h"

namespace openefs::shards {
namespace {

TEST_CASE("a removed file is stale to other clients in every shard, and waits for its remover") {
  namespace ops = metadata::testing;
  Tree tree;
  Slot other{tree.cluster.Mount("other", 1)};
  const auto run = [&tree](Slot& slot, Compound compound) {
    return Last(tree.Send(slot.Next(std::move(compound)))).error();
  };
  const pb::FileRef file =
      tree.Must({ops::PutFile(tree.in[1]), ops::Open("f", 3, "o", pb::Open::UNCHECKED)});
  const Compound reopen = {ops::PutFile(file), ops::OpenCurrent(3, "p")};
  const pb::FileRef directory = tree.in[GENERATE(0, 1, 2)];
  tree.Must(Rename(tree.in[1], "f", directory, "g"));
  tree.Must(Remove(directory, "g"));

  CHECK(run(other, GetAttr(file)) == pb::FS_STALE);
  CHECK(run(other, reopen) == pb::FS_STALE);
  CHECK(run(other, Link(file, tree.in[3], "back")) == pb::FS_STALE);
  CHECK(run(tree.slot, GetAttr(file)) == pb::FS_OK);
  CHECK(run(tree.slot, reopen) == pb::FS_OK);

  // A second host with the same name ends the remover's state, and then the remover returns.
  Slot twin{tree.cluster.Mount("host", 2)};
  tree.cluster.Tend();
  CHECK(run(twin, reopen) == pb::FS_STALE);
  Slot returned{tree.cluster.Mount("host", 1)};
  tree.cluster.Tend();
  // Linux begins with a reclaim, of which only the PUTFH reaches a shard.
  CHECK(run(returned, {ops::PutFile(file)}) == pb::FS_OK);
  CHECK(run(returned, reopen) == pb::FS_OK);
  tree.slot = returned;
  tree.Check();
}

}  // namespace
}  // namespace openefs::shards
