#include <catch2/catch.hpp>
#include <cmath>
#include "common/metering/request_cost.h"
#include "common/metering/storage.h"
#include "common/metering/throughput.h"

namespace openefs::metering {
namespace {

pb::Throughput Enforced(pb::Throughput::Mode mode, double mibps = 0) {
  pb::Throughput throughput;
  throughput.set_mode(mode);
  throughput.set_provisioned_mibps(mibps);
  throughput.set_limits(pb::Throughput::ENFORCED);
  return throughput;
}

double Mibps(uint64_t rate) { return static_cast<double>(rate) / kMiB; }

TEST_CASE("bursting follows the table of the EFS User Guide") {
  // The guide rounds: it takes 100 GiB for a tenth of a TiB.
  const struct {
    uint64_t gib;
    double baseline, burst, burst_minutes_a_day, tolerance;
  } rows[] = {{10, 0.5, 100, 7.2, 0.03}, {100, 5, 100, 72, 0.03},  {256, 12.5, 100, 180, 0},
              {512, 25, 100, 360, 0},    {1024, 50, 100, 720, 0},  {1536, 75, 150, 720, 0},
              {2048, 100, 200, 720, 0},  {3072, 150, 300, 720, 0}, {4096, 200, 400, 720, 0},
              {10240, 500, 1000, 720, 0}};
  const pb::Throughput bursting = Enforced(pb::Throughput::BURSTING);
  for (const auto& row : rows) {
    CAPTURE(row.gib);
    const uint64_t size = row.gib * kGiB;
    CHECK(Mibps(PermittedRate(bursting, size, kFirstCreditBytes)) == row.burst);
    CHECK(Mibps(PermittedRate(bursting, size, 0)) ==
          Approx(std::max(row.baseline, 1.0)).epsilon(row.tolerance));
    CHECK(24 * Mibps(CreditsAfter(0, size, 3'600'000, 0)) / row.burst / 60 ==
          Approx(row.burst_minutes_a_day).epsilon(row.tolerance));
  }
  CHECK(Mibps(kFirstCreditBytes) / 100 / 3'600 == Approx(6.12).margin(0.005));
  CHECK(PermittedRate(bursting, 1'000 * kTiB, kFirstCreditBytes) == 3 * kGiB);
  CHECK(CreditsAfter(0, 10 * kTiB, UINT64_MAX, 0) == 21 * kTiB);
}

TEST_CASE("a bursting file system reads 5 GiB in a second at most") {
  const RequestIo read{.read_bytes = kMiB};
  CHECK(kIoNsPerSecond / ThrottledIoNs(read, Enforced(pb::Throughput::BURSTING)) == 5 * 1'024);
  CHECK(kIoNsPerSecond / ThrottledIoNs(read, Enforced(pb::Throughput::ELASTIC)) == 250'000);
}

TEST_CASE("provisioned throughput is the higher of that and what bursting gives") {
  const struct {
    double provisioned;
    uint64_t gib;
    double with_credits, without;
  } rows[] = {{10, 1, 100, 10},      {10, 1'024, 100, 50},   {70, 1'024, 100, 70},
              {100, 1, 100, 100},    {150, 1'024, 150, 150}, {150, 2'048, 200, 150},
              {150, 4'096, 400, 200}};
  for (const auto& row : rows) {
    CAPTURE(row.provisioned, row.gib);
    const pb::Throughput throughput = Enforced(pb::Throughput::PROVISIONED, row.provisioned);
    CHECK(Mibps(PermittedRate(throughput, row.gib * kGiB, kFirstCreditBytes)) == row.with_credits);
    CHECK(Mibps(PermittedRate(throughput, row.gib * kGiB, 0)) == row.without);
    CHECK(SpendsCredits(throughput, row.gib * kGiB) == (row.with_credits > row.provisioned));
  }
}

TEST_CASE("elastic throughput, and a file system's own rates") {
  pb::Throughput throughput = Enforced(pb::Throughput::PROVISIONED, 10);
  CHECK(PermittedRate(Enforced(pb::Throughput::ELASTIC), 0, 0) == 5 * kGiB);
  CHECK(ProvisionedRate(Enforced(pb::Throughput::PROVISIONED, NAN)) == 0);
  pb::Throughput one_zone = Enforced(pb::Throughput::PROVISIONED, 3'000);
  one_zone.set_one_zone(true);
  CHECK(PermittedRate(one_zone, 0, 0) == kGiB);

  throughput.mutable_rates()->set_guaranteed(20 * kMiB);
  throughput.mutable_rates()->set_highest(60 * kMiB);
  CHECK(PermittedRate(throughput, kGiB, 0) == 20 * kMiB);
  CHECK(PermittedRate(throughput, kTiB, kFirstCreditBytes) == 60 * kMiB);
  throughput.set_limits(pb::Throughput::NOT_ENFORCED);
  CHECK(PermittedRate(throughput, kGiB, 0) == 60 * kMiB);
  throughput.clear_rates();
  CHECK(PermittedRate(throughput, kGiB, 0) == 0);
}

TEST_CASE("a year of a file system that wants all it can get for eight hours a day") {
  constexpr uint64_t kStepSeconds = 10;
  constexpr uint64_t kSize = 256 * kGiB;
  const pb::Throughput bursting = Enforced(pb::Throughput::BURSTING);
  uint64_t credits = kFirstCreditBytes;
  uint64_t total = 0;
  for (int day = 0; day < 365; ++day) {
    double burst_seconds = 0;
    for (uint64_t second = 0; second < 86'400; second += kStepSeconds) {
      const uint64_t rate = second < 8 * 3'600 ? PermittedRate(bursting, kSize, credits) : 0;
      if (rate == 100 * kMiB) burst_seconds += kStepSeconds;
      credits = CreditsAfter(credits, kSize, kStepSeconds * 1'000, rate * kStepSeconds);
      total += rate * kStepSeconds;
    }
    const double saved_mib = day == 0 ? Mibps(kFirstCreditBytes) : 12.5 * 16 * 3'600;
    REQUIRE(burst_seconds == Approx(saved_mib / (100 - 12.5)).margin(kStepSeconds));
  }
  CHECK(Mibps(total + credits - kFirstCreditBytes) == 12.5 * 86'400 * 365);
}

TEST_CASE("requests are metered with EFS's discount and least sizes") {
  const struct {
    RequestIo io;
    uint64_t metered, total;
  } rows[] = {{{.read_bytes = 3 * kMiB}, kMiB, 3 * kMiB},
              {{.read_bytes = 1}, 4096, 32768},
              {{.written_bytes = 40'000, .changes = 1}, 40'000, 40'960},
              {{.message_bytes = 200}, 4096, 4096},
              {{.message_bytes = 200, .changes = 30}, 4096, 4096},
              {{.read_bytes = 3, .message_bytes = 3 * kMiB + 4096}, kMiB, 3 * kMiB},
              {{.message_bytes = 30'000}, 10'000, 30'720}};
  for (const auto& row : rows) {
    CHECK(MeteredBytes(row.io) == row.metered);
    CHECK(TotalIoBytes(row.io) == row.total);
  }
  CHECK(kIoNsPerSecond / IoNs({}, {}) == 35'000);
  CHECK(kIoNsPerSecond / IoNs({.changes = 1}, {}) == 7'000);
  CHECK(kIoNsPerSecond / IoNs({.changes = 10}, {}) == 700);

  pb::IoStatistics sum;
  AddRequest({.read_bytes = 10, .ia_read_bytes = 10}, {}, &sum);
  AddRequest({.changes = 1}, {}, &sum);
  CHECK(sum.total().ShortDebugString() == "count: 2 sum: 36864 min: 4096 max: 32768");
  CHECK(sum.metadata_write().count() == 1);
  CHECK(sum.ia_read_bytes() == kColdUnitBytes);
}

}  // namespace

}  // namespace openefs::metering
