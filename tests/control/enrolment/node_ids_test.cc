#include "control/enrolment/node_ids.h"

#include <catch2/catch.hpp>
#include <functional>
#include <utility>

#include "tests/control/groups.h"

namespace openefs::control {
namespace {

// Lets somebody else act just before the first change of records.
class OvertakenClient final : public metadata::MetadataClient {
 public:
  OvertakenClient(metadata::MetadataClient* inner, std::function<void()> overtake)
      : inner_(inner), overtake_(std::move(overtake)) {}

  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override {
    if (request->operations(0).has_change_records() && overtake_) std::exchange(overtake_, {})();
    inner_->Execute(std::move(request), std::move(done));
  }

 private:
  metadata::MetadataClient* const inner_;
  std::function<void()> overtake_;
};

NodeId TakeDataNodeId(metadata::MetadataClient& client) {
  metadata::RecordStore records(&client);
  const absl::StatusOr<std::vector<NodeId>> ids = TakeNodeIds(records, {}, {{Role::kDataNode}});
  REQUIRE(ids.ok());
  return ids->front();
}

}  // namespace

TEST_CASE("two hosts that ask for the same roles at once get different ids") {
  Groups groups;
  NodeId faster = 0;
  OvertakenClient slower(&groups, [&] { faster = TakeDataNodeId(groups); });
  CHECK(TakeDataNodeId(slower) == 2);
  CHECK(faster == 1);
}

}  // namespace openefs::control
