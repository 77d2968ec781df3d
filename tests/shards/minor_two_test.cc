// NFSv4.2 on Max I/O.
#include "tests/metadata/state/data_operations.h"
#include "tests/metadata/state/minor_two_operations.h"
#include "tests/shards/tree.h"

namespace openefs::shards {
namespace {

namespace ops = metadata::testing;
namespace minor_two = metadata::minor_two;

TEST_CASE("4.2: extents are shared within a shard, and not across shards") {
  Tree tree;
  const pb::FileRef source = tree.Must(Create(tree.in[1], "source"));
  const pb::FileRef near = tree.Must(Create(tree.in[1], "near"));
  const pb::FileRef far = tree.Must(Create(tree.in[2], "far"));
  tree.Must({ops::PutFile(source), ops::Write({}, "bytes")});
  const pb::Operation share = GENERATE(minor_two::Copy(), minor_two::Clone());
  const auto into = [&](const pb::FileRef& target) {
    return tree.Error({ops::PutFile(source), minor_two::Save(), ops::PutFile(target), share});
  };
  CHECK(into(far) == pb::FS_XDEV);
  tree.cluster.before = [](auto& request) { request.mutable_travel()->set_lacks_room(true); };
  CHECK(into(near) == pb::FS_NOSPC);
  CHECK(tree.Error({ops::PutFile(near), minor_two::SetXattr("a", "1")}) == pb::FS_NOSPC);
  tree.cluster.before = [](auto&) {};
  CHECK(tree.Stat(near).size() == 0);
  CHECK(into(near) == pb::FS_OK);

  pb::Operation seek = minor_two::Seek(0, false);
  *seek.mutable_seek()->mutable_stateid() =
      Last(tree.Run({ops::PutFile(near), ops::OpenCurrent(1, "o")})).open().stateid();
  CHECK(tree.Error({ops::PutFile(near), seek}) == pb::FS_OK);
  tree.Must({ops::PutFile(near), minor_two::Deallocate(0, 5)});
  CHECK(tree.Error({ops::PutFile(near), seek}) == pb::FS_NXIO);
  tree.Check();
}

TEST_CASE("4.2: extended attributes outlive spreading and moves, and go with their directory") {
  Tree tree;
  tree.Must({ops::PutFile(tree.in[1]), minor_two::SetXattr("before", "1")});
  tree.Must(Spread(tree.in[1]));
  tree.Must({ops::PutFile(tree.in[1]), minor_two::SetXattr("after", "2")});
  tree.Must(Rename(tree.root, "1", tree.in[2], "moved"));
  const auto listed = tree.Run({ops::PutFile(tree.in[1]), minor_two::ListXattrs()});
  CHECK(Last(listed).xattr_names().names_size() == 2);
  tree.Must(Remove(tree.in[2], "moved"));
  tree.Check();
  CHECK(tree.cluster.RowsOf(metadata::KeyTag::kXattr).empty());
}

TEST_CASE("the creation time of a striped directory can be set") {
  Tree tree;
  pb::Operation set;
  set.mutable_set_attr()->mutable_change()->mutable_btime()->set_seconds(7);
  pb::Operation get;
  get.mutable_get_attr();
  tree.Must(Spread(tree.in[1]));
  tree.Must({ops::PutFile(tree.in[1]), set});
  CHECK(Last(tree.Run({ops::PutFile(tree.in[1]), get})).attributes().btime().seconds() == 7);
  tree.Check();
}

}  // namespace
}  // namespace openefs::shards
