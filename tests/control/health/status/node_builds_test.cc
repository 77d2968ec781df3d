#include "control/health/status/node_builds.h"

#include <boost/json/serialize.hpp>
#include <catch2/catch.hpp>

namespace openefs::control {

TEST_CASE("status groups nodes by their build, including nodes that report none") {
  pb::Build current;
  current.set_version("0.2.0");
  current.set_commit("0123456789ab");
  current.set_feature_version(29);
  Observation seen;
  for (const NodeId id : {1, 3}) {
    seen.metadata_nodes[id].set_max_rules(29);
    *seen.metadata_nodes[id].mutable_build() = current;
  }
  seen.metadata_nodes[2].set_max_rules(28);
  *seen.data_nodes[1].mutable_build() = current;
  seen.data_nodes[2].set_node_id(2);
  pb::FrontEnd* const old = seen.front_ends.add_front_ends();
  old->set_host("two");
  old->set_known_rules(28);
  pb::FrontEnd* const rebuilt = seen.front_ends.add_front_ends();
  rebuilt->set_host("one");
  rebuilt->set_known_rules(29);
  *rebuilt->mutable_build() = current;
  rebuilt->mutable_build()->set_commit("ba9876543210");

  CHECK(boost::json::serialize(DescribeBuilds(seen)) ==
        R"([{"version":"","commit":"","feature_version":0,)"
        R"("metadata_ids":[],"data_ids":[2],"front_ends":[]},)"
        R"({"version":"","commit":"","feature_version":28,)"
        R"("metadata_ids":[2],"data_ids":[],"front_ends":["two"]},)"
        R"({"version":"0.2.0","commit":"0123456789ab","feature_version":29,)"
        R"("metadata_ids":[1,3],"data_ids":[1],"front_ends":[]},)"
        R"({"version":"0.2.0","commit":"ba9876543210","feature_version":29,)"
        R"("metadata_ids":[],"data_ids":[],"front_ends":["one"]}])");
}

}  // namespace openefs::control
