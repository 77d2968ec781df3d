// A metadata service in memory: the state machines themselves, without replication.
#pragma once

#include <catch2/catch.hpp>
#include <memory>
#include <string>
#include <utility>

#include "metadata/client/metadata_client.h"
#include "tests/metadata/state/test_group.h"

namespace openefs::control {

using metadata::testing::TestGroup;

// The real state machines of the system group and of the one with namespaces.
class Groups final : public metadata::MetadataClient {
 public:
  Groups() : Groups(metadata::kNewestRules) {}
  explicit Groups(uint32_t rules)
      : system(kSystemGroup, rules), namespaces(kFirstNamespaceGroup, rules) {
    pb::Operation format;
    format.mutable_format_cluster()->set_cluster_id(std::string(16, 'c'));
    format.mutable_format_cluster()->mutable_secrets()->set_handle_key(std::string(16, 'k'));
    format.mutable_format_cluster()->mutable_secrets()->set_write_verifier(std::string(8, 'v'));
    format.mutable_format_cluster()->mutable_secrets()->set_server_owner("owner");
    REQUIRE(system.Run({format}).error() == pb::FS_OK);
  }

  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override {
    if (--calls_left == 0) return done(absl::UnavailableError("no leader"));
    if (away && request->group() != kSystemGroup) return done(absl::UnavailableError("no leader"));
    if (no_room && request->operations(0).has_create_file_system()) {
      auto refused = std::make_unique<pb::SegmentResponse>();
      refused->add_results()->set_error(pb::FS_DQUOT);
      return done(std::move(refused));
    }
    TestGroup& group = request->group() == kSystemGroup ? system : namespaces;
    done(std::make_unique<pb::SegmentResponse>(group.Apply(*request)));
  }

  std::shared_ptr<const pb::ClusterState> State() {
    pb::Operation get;
    get.mutable_get_cluster_state();
    return std::make_shared<const pb::ClusterState>(system.Run({get}).cluster_state());
  }

  TestGroup system;
  TestGroup namespaces;
  int calls_left = -1;   // until one fails, once
  bool away = false;     // the group with namespaces
  bool no_room = false;  // for another file system
};

}  // namespace openefs::control
