#include <boost/json/parse.hpp>
#include <catch2/catch.hpp>

#include "control/core/records/system_client.h"
#include "proto/efs_keys.h"
#include "tests/control/api/efs/efs_fixture.h"

namespace openefs::control {
namespace {

namespace json = boost::json;

constexpr int64_t kHourMs = 3'600'000;

struct OneFileSystem : EfsFixture {
  OneFileSystem() {
    pb::Operation format;
    format.mutable_format_cluster()->set_cluster_id(std::string(16, 'c'));
    pb::ClusterSecrets* secrets = format.mutable_format_cluster()->mutable_secrets();
    secrets->set_handle_key(std::string(16, 'k'));
    secrets->set_write_verifier(std::string(8, 'v'));
    secrets->set_server_owner("owner");
    REQUIRE(metadata::Execute(cluster, kSystemGroup, format).ok());
  }

  // These return the code of the error, or "ok".
  std::string Try(const char* action, json::object members) {
    members["FileSystemId"] = id;
    const ApiResult result = Run(action, members);
    return std::holds_alternative<ApiError>(result) ? std::get<ApiError>(result).code : "ok";
  }
  std::string SetMode(const char* mode) {
    return Try("UpdateFileSystem", {{"ThroughputMode", mode}});
  }
  std::string Provision(double mibps) {
    return Try("UpdateFileSystem",
               {{"ThroughputMode", "provisioned"}, {"ProvisionedThroughputInMibps", mibps}});
  }
  std::string SetLifecycle(const char* policies) {
    return Try("PutLifecycleConfiguration", {{"LifecyclePolicies", json::parse(policies)}});
  }
  std::string Limit(const std::string& point, double mibps) {
    return Try("UpdateAccessPointLimits", {{"AccessPointId", point}, {"HighestMibps", mibps}});
  }

  const std::string id = CreateFileSystem("one");
};

}  // namespace

TEST_CASE_METHOD(OneFileSystem, "a throughput mode that is named is enforced") {
  CHECK(Try("UpdateFileSystem", {}) == "ok");
  CHECK(FileSystem(id).throughput().limits() == pb::Throughput::CLUSTER_DEFAULT);
  CHECK(SetMode("bursting") == "ok");
  CHECK(FileSystem(id).throughput().limits() == pb::Throughput::ENFORCED);
}

TEST_CASE_METHOD(OneFileSystem, "provisioned throughput only grows for 24 hours of the cluster") {
  CHECK(Provision(3'415) == "ThroughputLimitExceeded");
  CHECK(Provision(10) == "ok");
  cluster.system.AdvanceMs(23 * kHourMs);
  clock.AdvanceMs(100 * kHourMs);
  CHECK(Provision(9.5) == "TooManyRequests");
  CHECK(Provision(20) == "ok");
  cluster.system.AdvanceMs(23 * kHourMs);
  CHECK(SetMode("elastic") == "TooManyRequests");
  CHECK(Provision(20) == "ok");
  cluster.system.AdvanceMs(kHourMs);
  CHECK(SetMode("elastic") == "ok");
  CHECK(FileSystem(id).throughput().provisioned_mibps() == 0);
}

TEST_CASE_METHOD(OneFileSystem, "a decrease whose answer got lost does not refuse itself") {
  CHECK(Provision(10) == "ok");
  cluster.system.AdvanceMs(24 * kHourMs);
  cluster.answer_lost = [&] { CreateAccessPoint(id, "meanwhile"); };
  CHECK(Provision(5) == "ok");
}

TEST_CASE_METHOD(OneFileSystem, "the version of a life cycle grows with each change alone") {
  const char* both =
      R"([{"TransitionToArchive":"AFTER_90_DAYS"},{"TransitionToIA":"AFTER_1_DAY"}])";
  CHECK(SetLifecycle("[]") == "ok");
  CHECK(FileSystem(id).lifecycle().version() == 0);
  CHECK(SetLifecycle(both) == "BadRequest");
  CHECK(SetMode("elastic") == "ok");
  cluster.answer_lost = [&] { CreateAccessPoint(id, "meanwhile"); };
  CHECK(SetLifecycle(both) == "ok");
  CHECK(FileSystem(id).lifecycle().version() == 1);
  CHECK(Ok("DescribeLifecycleConfiguration", {{"FileSystemId", id}}).at("LifecyclePolicies") ==
        json::parse(both));
  CHECK(SetMode("bursting") == "BadRequest");
  CHECK(SetLifecycle("[]") == "ok");
  CHECK(FileSystem(id).lifecycle().ShortDebugString() == "version: 2");
}

TEST_CASE_METHOD(OneFileSystem, "a malformed life cycle is refused") {
  CHECK(SetMode("elastic") == "ok");
  for (const char* wrong :
       {"[{}]", R"([{"TransitionToIA":"AFTER_2_DAYS"}])",
        R"([{"TransitionToIA":"AFTER_1_DAY","TransitionToArchive":"AFTER_7_DAYS"}])",
        R"([{"TransitionToIA":"AFTER_1_DAY"},{"TransitionToIA":"AFTER_7_DAYS"}])",
        R"([{"TransitionToIA":"AFTER_7_DAYS"},{"TransitionToArchive":"AFTER_7_DAYS"}])"}) {
    CHECK(SetLifecycle(wrong) == "BadRequest");
  }
}

TEST_CASE_METHOD(OneFileSystem, "a zone without data nodes has no One Zone file systems") {
  CHECK(Try("CreateFileSystem", {{"CreationToken", "z"}, {"AvailabilityZoneName", "az-1"}}) ==
        "UnsupportedAvailabilityZone");
}

TEST_CASE_METHOD(OneFileSystem, "only administrators lift the limits of a file system") {
  const json::object off = {{"Limits", "off"}, {"OwnerId", kAccount}};
  CHECK(Try("UpdateFileSystemLimits", off) == "AccessDeniedException");
  caller.account = efs_keys::kUsualAccount;
  CHECK(Try("DescribeMeter", {}) == "FileSystemNotFound");
  CHECK(Try("UpdateFileSystemLimits", off) == "ok");
  caller.account = kAccount;
  CHECK(FileSystem(id).throughput().limits() == pb::Throughput::NOT_ENFORCED);
}

TEST_CASE_METHOD(OneFileSystem, "500 access points have rates, which go with the access point") {
  const std::string first = CreateAccessPoint(id, "first");
  const std::string second = CreateAccessPoint(id, "second");
  pb::EfsFileSystem crowded = FileSystem(id);
  for (int i = 1; i < 500; ++i) {
    (*crowded.mutable_access_point_rates())[first + std::to_string(i)].set_highest(1 << 30);
  }
  Put(crowded);
  CHECK(Limit(first, 0.5) == "BadRequest");
  CHECK(Limit(first, 5) == "ok");
  const uint64_t revision = records.Read(efs_keys::FileSystem(kAccount, id))->revision;
  CHECK(Limit(second, 5) == "AccessPointLimitExceeded");
  CHECK(Limit(second, 0) == "ok");
  CHECK(records.Read(efs_keys::FileSystem(kAccount, id))->revision == revision);
  Ok("DeleteAccessPoint", {{"AccessPointId", first}}, 204);
  CHECK(Limit(second, 5) == "ok");
}

}  // namespace openefs::control
