#include "metadata/service/upgrade_gate.h"

#include <catch2/catch.hpp>
#include <string>

#include "common/metrics/metrics.h"
#include "metadata/contract/served_rules.h"
#include "metadata/state/client_scan.h"
#include "tests/metadata/service/group_harness.h"

namespace openefs::metadata::testing {
namespace {

pb::Operation RaiseTo(uint32_t version) {
  pb::Operation operation;
  operation.mutable_raise_rules()->set_version(version);
  return operation;
}

pb::Operation LeaseOfJob(const std::string& job) {
  pb::Operation operation;
  operation.mutable_acquire_job_lease()->set_job(job);
  operation.mutable_acquire_job_lease()->set_holder(std::string(16, 'h'));
  operation.mutable_acquire_job_lease()->set_lease_ms(1'000);
  operation.mutable_acquire_job_lease()->set_known_rules(kNewestRules);
  return operation;
}

TEST_CASE("an old group logs nothing for clients and jobs until it is finalized") {
  Harness h(kSystemGroup);
  h.first_rules = GENERATE(1, 10, 27, 28, 29);
  h.node.Lead();
  const int proposals = h.node.proposals;
  pb::SegmentRequest mount;
  *mount.add_operations() = ExchangeId("client", 1);
  CHECK(h.Run(mount).status() == absl::UnavailableError(kAwaitsFinalization));
  *mount.add_operations() = RaiseTo(kNewestRules);
  CHECK(absl::IsUnavailable(h.Run(mount).status()));
  CHECK_FALSE(h.One(LeaseOfJob("collect")).job_lease().acquired());
  CHECK(h.node.proposals == proposals);

  CHECK(h.One(LeaseOfJob(kFinalizeUpgradeJob)).job_lease().acquired());
  REQUIRE(h.One(RaiseTo(kOldestServedRules)).error() == pb::FS_OK);
  CHECK(h.One(LeaseOfJob("collect")).job_lease().acquired());
  CHECK(h.Run(mount).ok());
}

TEST_CASE("a client that waits at the gate keeps its lease") {
  Harness h;
  h.first_rules = kOldestServedRules - 1;
  h.node.Lead();
  const auto replay = [&](const pb::Operation& operation) {
    pb::MetadataEntry entry;
    entry.add_segments()->set_group(kFirstNamespaceGroup);
    *entry.mutable_segments(0)->add_operations() = operation;
    h.node.Propose(kFirstNamespaceGroup, entry.SerializeAsString(), nullptr);
  };
  replay(ExchangeId("client", 1));
  replay(CreateSession(ClientScan(h.group->Snapshot().get(), 0).id(), 1));
  h.node.Follow(2);
  h.node.Lead();
  const auto lapsed_after_ten_leases = [&] {
    for (int lease = 0; lease < 10; ++lease) {
      h.clock.AdvanceMs(1'000);
      h.group->Tend();
    }
    return metrics::GetGauge("openefs_metadata_lapsed_clients", "", {{"node", "1"}, {"group", "1"}})
        .Value();
  };
  CHECK(lapsed_after_ten_leases() == 0);
  REQUIRE(h.One(RaiseTo(kOldestServedRules)).error() == pb::FS_OK);
  CHECK(lapsed_after_ten_leases() == 1);
}

TEST_CASE("a request without operations does not pass the gate") {
  pb::SegmentRequest sequence;
  sequence.mutable_slot()->set_session_id("session");
  CHECK(AnswerAtUpgradeGate(sequence, kOldestServedRules - 1).has_value());
  CHECK_FALSE(AnswerAtUpgradeGate(sequence, kOldestServedRules).has_value());
}

}  // namespace
}  // namespace openefs::metadata::testing
