#include <catch2/catch.hpp>
#include "common/metering/request_cost.h"
#include "common/metering/storage.h"
#include "common/metering/throughput.h"
#include "metadata/fsck/check.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/state/meter_table.h"
#include "tests/metadata/state/test_group.h"

namespace openefs::metadata::testing {
namespace {

using metering::kFirstCreditBytes;
constexpr int64_t kMinuteMs = 60'000;

pb::Operation Report(uint64_t reporter, uint64_t sequence, uint64_t bytes,
                     uint32_t connections = 0) {
  pb::Operation operation;
  operation.mutable_record_io()->set_reporter(reporter);
  operation.mutable_record_io()->set_sequence(sequence);
  pb::RecordIo::Report* report = operation.mutable_record_io()->add_reports();
  report->set_fs_id(kFs);
  report->set_file_system("fs-1");
  report->set_connections(connections);
  report->mutable_throughput()->set_limits(pb::Throughput::ENFORCED);
  for (auto* statistic :
       {report->mutable_io()->mutable_metered(), report->mutable_io()->mutable_total()}) {
    statistic->set_count(1);
    statistic->set_sum(bytes);
  }
  return operation;
}

pb::MeterResult MeterOf(TestGroup& group) {
  pb::Operation read;
  read.mutable_read_meter()->set_fs_id(kFs);
  read.mutable_read_meter()->set_to_minute(UINT64_MAX);
  return group.Run({read}).meter();
}

pb::Operation Make(pb::FileType type, const std::string& name) {
  pb::Operation create;
  create.mutable_create()->set_type(type);
  create.mutable_create()->set_name(name);
  if (type == pb::SYMLINK) create.mutable_create()->set_symlink_target("x");
  return create;
}

TEST_CASE("meter: a report counts once, however often and late it comes") {
  TestGroup group;
  for (const auto& report : {Report(1, 1, 100, 2), Report(1, 1, 100, 2), Report(2, 1, 20, 4),
                             Report(1, 2, 3, 3), Report(1, 1, 100, 2)}) {
    REQUIRE(group.Run({report}).error() == pb::FS_OK);
  }
  group.AdvanceMs(kMinuteMs);
  group.Run({Report(1, 3, 0, 1)});
  const pb::MeterResult meter = MeterOf(group);
  CHECK(meter.credit_bytes() == kFirstCreditBytes - 123);
  REQUIRE(meter.minutes_size() == 2);
  CHECK(meter.minutes(0).io().metered().sum() == 123);
  CHECK(meter.minutes(0).connections() == 7);
  CHECK(meter.minutes(1).connections() == 1);
}

TEST_CASE("meter: credits end at nothing, and none are spent without limits") {
  TestGroup group;
  pb::Operation free = Report(1, 1, 1'000);
  free.mutable_record_io()->mutable_reports(0)->mutable_throughput()->set_limits(
      pb::Throughput::NOT_ENFORCED);
  group.Run({free});
  CHECK(MeterOf(group).credit_bytes() == kFirstCreditBytes);
  group.Run({Report(1, 2, 2 * kFirstCreditBytes)});
  CHECK(MeterOf(group).credit_bytes() == 0);
  CHECK(MeterOf(group).minutes(0).permitted() == metering::kMiB);
}

TEST_CASE("meter: a small provisioned file system spends credits, but not by older rules") {
  TestGroup group;
  pb::RecordIo io = Report(1, 1, 1'000).record_io();
  io.mutable_reports(0)->mutable_throughput()->set_mode(pb::Throughput::PROVISIONED);
  io.mutable_reports(0)->mutable_throughput()->set_provisioned_mibps(10);
  const bool bursts = GENERATE(false, true);
  Transaction txn(group.Snapshot());
  AddToMeter(txn, io, io.reports(0), 0, kRulesProvisionedBursts - (bursts ? 0 : 1));
  pb::MeterMinute minute;
  REQUIRE(txn.GetRecord(keys::MeterMinute(kFs, 0), &minute));
  CHECK(minute.credit_bytes() == kFirstCreditBytes - (bursts ? 1'000 : 0));
  CHECK(minute.permitted() == (bursts ? 100 : 10) * metering::kMiB);
}

TEST_CASE("meter: minutes go after 15 days, months outlive the file system") {
  TestGroup group;  // 14 November 2023, 22:13
  for (uint64_t i = 1; i <= 20 * 144; ++i, group.AdvanceMs(10 * kMinuteMs))
    group.Run({Report(1, i, 1)});
  CHECK(group.CountKeys(kFs, static_cast<uint8_t>(KeyTag::kMeterMinute)) == kKeptMinutes / 10 + 1);
  CHECK(MeterOf(group).more());

  pb::Operation purge, list;
  purge.mutable_purge_file_system()->set_fs_id(kFs);
  while (group.Run({purge}).purge().more()) {
  }
  group.Run({Report(2, 1, 1)});  // late
  const CheckReport report = CheckStore(*group.Snapshot());
  CHECK(report.problems == std::vector<std::string>());
  CHECK(report.file_systems == 0);

  list.mutable_list_months();
  const auto months = group.Run({list}).months().months();
  REQUIRE(months.size() == 2);
  constexpr uint64_t kInNovember = 16 * 1'440 + 107;
  CHECK(months[0].month() == 202311);
  CHECK(months[0].standard_kib_minutes() == 6 * kInNovember);
  CHECK(months[1].standard_kib_minutes() == 6 * (20 * 1'440 - kInNovember));
  CHECK(months[1].file_system() == "fs-1");
  CHECK(months[0].io().metered().sum() + months[1].io().metered().sum() == 20 * 144);
}

TEST_CASE(
    "meter: a month has the bytes of the mode elastic and One Zone, but not under old rules") {
  const uint32_t rules = GENERATE(kRulesElasticUsage - 1, kRulesElasticUsage);
  TestGroup group;
  pb::RecordIo io = Report(1, 1, 1).record_io();
  pb::RecordIo::Report* report = io.mutable_reports(0);
  pb::Throughput* throughput = report->mutable_throughput();
  throughput->set_one_zone(true);
  metering::AddRequest({.read_bytes = 1 << 20}, *throughput, report->mutable_io());
  throughput->set_mode(pb::Throughput::ELASTIC);
  metering::AddRequest({.read_bytes = 1}, *throughput, report->mutable_io());
  metering::AddRequest({.changes = 1}, *throughput, report->mutable_io());
  Transaction txn(group.Snapshot());
  AddToMeter(txn, io, *report, 0, rules);
  pb::MeterMonth month;
  REQUIRE(txn.GetRecord(keys::MeterMonth(197001, kFs), &month));
  const bool is_new = rules == kRulesElasticUsage;
  CHECK(month.one_zone() == is_new);
  CHECK(month.io().elastic_read_bytes() == (is_new ? 32 << 10 : 0));
  CHECK(month.io().elastic_write_bytes() == (is_new ? 4 << 10 : 0));
}

TEST_CASE("meter: throttled requests are counted, but not under old rules") {
  const uint32_t rules = GENERATE(kRulesThrottledRequests - 1, kRulesThrottledRequests);
  TestGroup group;
  pb::RecordIo io = Report(1, 1, 1).record_io();
  io.mutable_reports(0)->mutable_io()->set_throttled_requests(3);
  Transaction txn(group.Snapshot());
  AddToMeter(txn, io, io.reports(0), 0, rules);
  pb::MeterMonth month;
  REQUIRE(txn.GetRecord(keys::MeterMonth(197001, kFs), &month));
  CHECK(month.io().throttled_requests() == (rules == kRulesThrottledRequests ? 3 : 0));
}

TEST_CASE("meter: a file system costs nothing while it is purged") {
  TestGroup group;
  for (uint64_t i = 1; i <= 1'500; ++i, group.AdvanceMs(kMinuteMs)) group.Run({Report(1, i, 1)});
  pb::Operation purge, list;
  purge.mutable_purge_file_system()->set_fs_id(kFs);
  REQUIRE(group.Run({purge}).purge().more());
  group.AdvanceMs(100 * kMinuteMs);
  group.Run({Report(2, 1, 1)});  // late
  REQUIRE_FALSE(group.Run({purge}).purge().more());
  list.mutable_list_months();
  CHECK(group.Run({list}).months().months(0).standard_kib_minutes() == 6 * 1'500);
}

TEST_CASE("meter: an empty file, a sparse one, a directory, a link and a FIFO cost 6 KiB each") {
  TestGroup group;
  TestClient client(&group, "client");
  pb::Operation far;
  far.mutable_write_commit()->mutable_stateid()->set_other(std::string(12, '\0'));
  far.mutable_write_commit()->set_offset(metering::kTiB);
  far.mutable_write_commit()->set_length(1);
  far.mutable_write_commit()->set_inline_data("x");
  uint64_t expected = 6 << 10;
  CHECK(metering::TotalBytes(MeterOf(group).usage()) == expected);
  for (const auto& make :
       std::vector<std::vector<pb::Operation>>{{Open("empty", 3, "o", pb::Open::GUARDED)},
                                               {Open("sparse", 3, "o", pb::Open::GUARDED), far},
                                               {Make(pb::DIRECTORY, "d")},
                                               {Make(pb::SYMLINK, "l")},
                                               {Make(pb::FIFO, "f")}}) {
    REQUIRE(client.Last(make).error() == pb::FS_OK);
    expected += 6 << 10;
    CHECK(metering::TotalBytes(MeterOf(group).usage()) == expected);
  }
}

TEST_CASE("meter: the directory of a file is found by its inode") {
  TestGroup group;
  const pb::FileRef file = group
                               .Run({PutRoot(), Make(pb::DIRECTORY, "a"), Make(pb::DIRECTORY, "b"),
                                     Make(pb::FIFO, "f"), GetFile()})
                               .file();
  pb::Operation find;
  find.mutable_find_directories()->set_fs_id(kFs);
  for (const InodeId inode : {file.inode(), kRootInode, InodeId{999}})
    find.mutable_find_directories()->add_inodes(inode);
  CHECK(group.Run({find}).directories().ShortDebugString() ==
        R"(paths: "/a/b" paths: "/" paths: "")");
}

}  // namespace

}  // namespace openefs::metadata::testing
