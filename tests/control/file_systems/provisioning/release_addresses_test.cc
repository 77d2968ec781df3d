#include <catch2/catch.hpp>

#include "control/file_systems/provisioning/jobs.h"
#include "proto/efs_keys.h"
#include "tests/control/api/efs/efs_fixture.h"
#include "tests/control/support/fakes.h"

namespace openefs::control {
namespace {

constexpr char kZone[] = "subnet-00000000000000001";
constexpr char kAddress[] = "127.1.7.9";
constexpr int64_t kRestMs = 30'000;

struct Fixture {
  std::string Create() {
    return TextOf(
        efs.Ok("CreateMountTarget",
               {{"FileSystemId", file_system}, {"SubnetId", kZone}, {"IpAddress", kAddress}}),
        "MountTargetId");
  }
  void Delete(const std::string& id) { efs.Ok("DeleteMountTarget", {{"MountTargetId", id}}, 204); }
  RoundEnd Run() {
    JobContext context{efs.cluster, blobs, connect, efs.clock, signal, nullptr, items};
    const auto end = job->RunRound(context);
    REQUIRE(end.ok());
    return *end;
  }
  bool Rests(const std::string& id) {
    pb::EfsMountTarget target;
    REQUIRE(
        target.ParseFromString(efs.records.Read(efs_keys::MountTarget(efs.kAccount, id))->value));
    return target.address_rests();
  }

  EfsFixture efs;
  std::string file_system = efs.CreateFileSystem("one");
  FakeBlobs blobs;
  ConnectDataNode connect;
  std::shared_ptr<StopSignal> signal = std::make_shared<StopSignal>();
  metrics::Counter items;
  std::unique_ptr<Job> job = MakeReleaseAddressesJob();
};

TEST_CASE("releasing: an address is free again after its rest") {
  Fixture fixture;
  CHECK(fixture.Run() == RoundEnd::kIdle);
  fixture.Delete(fixture.Create());
  fixture.efs.clock.AdvanceMs(kRestMs);  // nobody has looked yet
  CHECK(fixture.Run() == RoundEnd::kDone);
  fixture.efs.clock.AdvanceMs(kRestMs - 1);
  CHECK(fixture.Run() == RoundEnd::kDone);
  CHECK(fixture.efs.Exists(efs_keys::Address(kAddress)));
  fixture.efs.clock.AdvanceMs(1);
  fixture.Run();
  CHECK(fixture.Run() == RoundEnd::kIdle);
  CHECK_FALSE(fixture.efs.Exists(efs_keys::Address(kAddress)));
}

TEST_CASE("releasing: who was given the address meanwhile is served after its rest") {
  Fixture fixture;
  fixture.Delete(fixture.Create());
  fixture.Run();
  const std::string second = fixture.Create();
  CHECK(fixture.Rests(second));
  fixture.efs.clock.AdvanceMs(kRestMs / 2);
  fixture.Delete(second);  // the rest begins anew
  fixture.Run();
  const std::string third = fixture.Create();
  fixture.efs.clock.AdvanceMs(kRestMs / 2);
  fixture.Run();
  CHECK(fixture.Rests(third));
  fixture.efs.clock.AdvanceMs(kRestMs / 2);
  fixture.Run();
  CHECK_FALSE(fixture.Rests(third));
  CHECK(fixture.efs.Exists(efs_keys::Address(kAddress)));
  CHECK(fixture.Run() == RoundEnd::kIdle);
}

}  // namespace
}  // namespace openefs::control
