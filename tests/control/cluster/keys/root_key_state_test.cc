#include "control/cluster/keys/root_key_state.h"

#include <catch2/catch.hpp>

#include "tests/control/support/system_group.h"

namespace openefs::control {

TEST_CASE("a metadata node that does not answer may need the older root key") {
  SystemGroup system;
  metadata::RecordStore records(&system);
  const MetadataNodes nodes({{2, "127.0.0.1:1"}, {3, "127.0.0.1:1"}});  // has asked nobody
  const RootKeyState state = ReadRootKeyState(records, nodes).value();
  CHECK(state.nodes_need_old.empty());
  CHECK(state.silent_nodes == std::vector<NodeId>{2, 3});
}

}  // namespace openefs::control
