#include <array>
#include <catch2/catch.hpp>
#include <optional>

#include "absl/strings/str_cat.h"
#include "common/metering/throughput.h"
#include "common/metrics/gauge_table.h"
#include "control/core/records/meters.h"
#include "control/file_systems/metering/jobs.h"
#include "proto/efs_keys.h"
#include "tests/control/support/job_on_groups.h"

namespace openefs::control {
namespace {

using metering::kMiB;

int CountGauges(const std::string& name) {
  int count = 0;
  metrics::GaugeTable::VisitAll(
      [&](const auto& column, const auto&, double) { count += column.name == name; });
  return count;
}

struct Sampled : JobOnGroups {
  Sampled() : JobOnGroups(MakeSampleMetersJob()) { file_system.set_fs_id(metadata::testing::kFs); }

  void Put(const std::string& key, const google::protobuf::Message& value) {
    REQUIRE(records.Change(metadata::RecordChange().Put(key, value.SerializeAsString())).ok());
  }
  void Store(const std::string& id = "fs-1") {
    file_system.set_id(id);
    Put(efs_keys::FileSystem("1", id), file_system);
  }
  uint64_t SamplesAfter(int64_t ms) {
    clock.AdvanceMs(ms);
    const uint64_t before = items.Value();
    const auto cluster = std::make_shared<pb::ClusterState>();
    cluster->add_file_systems()->set_fs_id(file_system.fs_id());
    cluster->mutable_file_systems(0)->add_groups(kFirstNamespaceGroup);
    REQUIRE(RunWith(cluster).ok());
    return items.Value() - before;
  }
  uint64_t Permitted() {
    return ReadMeters(groups, {file_system.fs_id()}, 1).begin()->second.minutes(0).permitted();
  }

  pb::EfsFileSystem file_system;
};

}  // namespace

TEST_CASE_METHOD(Sampled, "a meter is sampled at first, with new settings, and every 15 minutes") {
  Store();
  CHECK(SamplesAfter(0) == 1);
  CHECK(Permitted() == 0);
  file_system.set_access_points(1);
  Store();
  CHECK(SamplesAfter(60'000) == 0);
  CHECK(SamplesAfter(14 * 60'000) == 1);
  pb::EfsSettings settings;
  settings.set_throughput_limits(true);
  Put(efs_keys::Settings(), settings);
  CHECK(SamplesAfter(0) == 1);
  CHECK(Permitted() == 100 * kMiB);
  file_system.mutable_throughput()->mutable_rates()->set_highest(kMiB);
  Store();
  CHECK(SamplesAfter(0) == 1);
  CHECK(Permitted() == kMiB);
}

TEST_CASE_METHOD(Sampled, "a meter with its own limits is sampled when the cluster lifts all") {
  file_system.mutable_throughput()->set_limits(pb::Throughput::ENFORCED);
  Store();
  CHECK(SamplesAfter(0) == 1);
  for (const bool lifted : {true, false}) {
    pb::EfsSettings settings;
    settings.set_throughput_limits(!lifted);
    settings.set_no_mode_limits(lifted);
    Put(efs_keys::Settings(), settings);
    CHECK(SamplesAfter(0) == 1);
    CHECK(Permitted() == (lifted ? 0 : 100 * kMiB));
  }
}

TEST_CASE_METHOD(Sampled, "meters are read in bounded rounds, and a deleted one has no gauges") {
  for (int i = 0; i < 300; ++i) Store(absl::StrCat("fs-", i));
  CHECK(SamplesAfter(0) == 64);
  CHECK(CountGauges("openefs_efs_storage_bytes") == 256);
  CHECK(SamplesAfter(2'000) == 64);
  CHECK(CountGauges("openefs_efs_storage_bytes") == 300);
  REQUIRE(records.Change(metadata::RecordChange().Remove(efs_keys::FileSystem("1", "fs-7"))).ok());
  SamplesAfter(0);
  CHECK(CountGauges("openefs_efs_storage_bytes") == 299);
}

TEST_CASE_METHOD(Sampled,
                 "a group that does not answer fails no round, and is left alone a while") {
  struct SystemAlone final : metadata::MetadataClient {
    void Execute(std::unique_ptr<pb::SegmentRequest> request,
                 metadata::SegmentCallback done) override {
      if (request->group() == kSystemGroup)
        return groups->Execute(std::move(request), std::move(done));
      samples += request->operations(0).has_record_io();
      done(absl::UnavailableError("no leader"));
    }
    Groups* groups = nullptr;
    int samples = 0;
  } metadata;
  metadata.groups = &groups;
  Store();
  const auto cluster = std::make_shared<pb::ClusterState>();
  cluster->add_file_systems()->set_fs_id(file_system.fs_id());
  cluster->mutable_file_systems(0)->add_groups(kFirstNamespaceGroup);
  JobContext context{metadata, blobs, connect, clock, signal, cluster, items};
  for (int round = 0; round < 20; ++round, clock.AdvanceMs(2'000))
    CHECK(job->RunRound(context).ok());
  CHECK(metadata.samples == 2);
}

TEST_CASE("gauges end with their time, and old ones do not come back") {
  metrics::GaugeTable table("key", {{"level", "help"}});
  table.ShowForMs(60'000);
  table.Set("a", {1.0});
  CHECK(CountGauges("level") == 1);
  table.ShowForMs(0);
  CHECK(CountGauges("level") == 0);
  table.ShowForMs(60'000);
  CHECK(CountGauges("level") == 0);
}

TEST_CASE("credits are forecast by what is spent beyond what is earned") {
  pb::Throughput bursting;
  bursting.set_limits(pb::Throughput::ENFORCED);
  pb::MeterResult meter;
  meter.mutable_usage()->set_bytes(metering::kTiB);  // earns 50 MiB/s
  meter.set_credit_bytes(3'600 * 30 * kMiB);
  CHECK_FALSE(OutlookOf(meter, bursting).credit_seconds.has_value());
  for (uint32_t minute = 0; minute < kRecentMinutes; ++minute) {
    meter.add_minutes()->mutable_io()->mutable_metered()->set_sum(60 * 80 * kMiB);
  }
  CHECK(OutlookOf(meter, bursting).credit_seconds == 3'600u);
  CHECK(OutlookOf(meter, bursting).rate_without_credits == 50 * kMiB);

  pb::Throughput provisioned = bursting;
  provisioned.set_mode(pb::Throughput::PROVISIONED);
  provisioned.set_provisioned_mibps(55);
  CHECK(OutlookOf(meter, provisioned).credit_seconds == 3'600u);
  provisioned.set_provisioned_mibps(99);
  CHECK_FALSE(OutlookOf(meter, provisioned).credit_seconds.has_value());
}

TEST_CASE("a provisioned or guaranteed rate is warned of the end of credits that its load needs") {
  struct Case {
    const char* what;
    uint64_t credit_mib;
    std::array<uint64_t, kRecentMinutes> mibps;
    std::optional<uint64_t> seconds;
  };
  const Case test = GENERATE(values<Case>({
      {"a load above the rate", 80'000, {80, 80, 80, 80, 80}, 1'000},
      {"a load at the rate", 80'000, {50, 51, 49, 50, 50}, std::nullopt},
      {"peaks, with a mean below the rate", 80'000, {0, 0, 100, 0, 0}, 4'000},
      {"held to the rate for want of credits", 0, {50, 49, 50, 50, 49}, 0},
      {"no credits, and no need of them", 0, {30, 30, 30, 30, 30}, std::nullopt},
  }));
  INFO(test.what);
  pb::Throughput throughput;
  throughput.set_limits(pb::Throughput::ENFORCED);
  if (GENERATE(true, false)) {
    throughput.set_mode(pb::Throughput::PROVISIONED);
    throughput.set_provisioned_mibps(50);
  } else {
    throughput.mutable_rates()->set_guaranteed(50 * kMiB);
  }
  pb::MeterResult meter;  // of an empty file system, which earns nothing
  meter.set_credit_bytes(test.credit_mib * kMiB);
  for (const uint64_t mibps : test.mibps) {
    meter.add_minutes()->mutable_io()->mutable_metered()->set_sum(60 * mibps * kMiB);
  }
  CHECK(OutlookOf(meter, throughput).credit_seconds == test.seconds);
}

}  // namespace openefs::control
