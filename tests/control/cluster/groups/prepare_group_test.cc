#include "control/cluster/groups/prepare_group.h"

#include <catch2/catch.hpp>

#include "metadata/schema/keys.h"
#include "proto/records.pb.h"
#include "tests/control/support/job_on_groups.h"

namespace openefs::control {
namespace {

// A group whose first leader had an empty replica of the system group.
class OutdatedGroup final : public metadata::MetadataClient {
 public:
  static constexpr GroupId kId = 2;

  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override {
    if (!has_leader) return done(absl::UnavailableError("no leader"));
    done(std::make_unique<pb::SegmentResponse>(group_.Apply(*request)));
  }

  uint32_t StoredRules() {
    std::string row;
    pb::RulesRecord record;
    REQUIRE(group_.Snapshot()->Get(metadata::keys::Rules(), &row));
    REQUIRE(record.ParseFromString(row));
    return record.version();
  }

  bool has_leader = false;

 private:
  TestGroup group_{kId, metadata::kRulesPlacedGroups};
};

}  // namespace

TEST_CASE("a new group takes file systems only at the system group's feature version") {
  const uint32_t system_rules = GENERATE(27U, metadata::kNewestRules);
  const bool was_ready = GENERATE(false, true);
  JobOnGroups parts(nullptr);
  OutdatedGroup group;
  JobContext context{group,        parts.blobs,          parts.connect, parts.clock,
                     parts.signal, parts.groups.State(), parts.items};
  pb::MetadataGroup record;
  record.set_id(OutdatedGroup::kId);
  record.set_ready(was_ready);

  PrepareGroup(context, group.StoredRules(), system_rules, &record);
  CHECK(record.ready() == was_ready);

  group.has_leader = true;
  PrepareGroup(context, group.StoredRules(), system_rules, &record);
  CHECK(record.ready());
  CHECK(group.StoredRules() == system_rules);
}

}  // namespace openefs::control
