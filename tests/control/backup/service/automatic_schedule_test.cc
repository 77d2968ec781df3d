#include "control/backup/service/automatic_schedule.h"

#include <catch2/catch.hpp>
#include <map>

#include "control/backup/service/plans.h"

namespace openefs::control {
namespace {

constexpr uint64_t kNewYearOf2027Ms = 1'798'761'600'000;

}  // namespace

TEST_CASE("the schedule takes one backup a day, and keeps each for its longest period") {
  pb::BackupPlan plan = NewAutomaticBackupPlan("1", kNewYearOf2027Ms);
  REQUIRE(ChangeSchedule({"2:30", "Europe/Berlin", 14, 8, 12}, kNewYearOf2027Ms, plan).ok());
  std::map<int64_t, int> backups;  // by the days for which they are kept
  for (int day = 0; day < 365; ++day) {
    const pb::BackupPlan due = plan;
    const uint64_t now_ms = due.rules(0).next_run_ms();
    for (pb::BackupRule& rule : *plan.mutable_rules()) {
      if (rule.next_run_ms() > now_ms) continue;
      if (!IsCoveredByOtherRule(due, rule))
        ++backups[rule.options().lifecycle().delete_after_days()];
      REQUIRE(ScheduleBackupRule(now_ms, rule).ok());
    }
  }
  // The first of August is the one Sunday that begins a month.
  CHECK(backups == std::map<int64_t, int>{{14, 302}, {56, 51}, {372, 12}});
}

TEST_CASE("a change of the schedule keeps what it does not name") {
  pb::BackupPlan plan = NewAutomaticBackupPlan("1", kNewYearOf2027Ms);
  plan.add_rules()->set_name("own");
  const uint64_t due_ms = plan.rules(0).next_run_ms();
  AutomaticSchedule change;
  change.weeks = 4;
  REQUIRE(ChangeSchedule(change, due_ms + 1, plan).ok());
  CHECK(plan.rules(0).next_run_ms() == due_ms);
  const AutomaticSchedule now = ScheduleOfPlan(plan);
  CHECK((now.time == "05:00" && now.days == 35 && now.weeks == 4 && now.months == 0));
  change.weeks = 0;
  REQUIRE(ChangeSchedule(change, due_ms, plan).ok());
  CHECK((plan.rules_size() == 2 && plan.rules(1).name() == "own"));

  for (const char* time : {"24:00", "5", "05:60", "-1:00", "5:00pm", ""}) {
    change.time = time;
    CHECK_THAT(ChangeSchedule(change, due_ms, plan).ToString(), Catch::Contains("time of day"));
  }
  change.time = "23:59";
  change.time_zone = "Mars/Olympus";
  CHECK_THAT(ChangeSchedule(change, due_ms, plan).ToString(), Catch::Contains("not a time zone"));
}

}  // namespace openefs::control
