#include "control/backup/service/automatic_schedule.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "control/backup/service/plans.h"

namespace openefs::control {
namespace {

struct RetentionPeriod {
  const char* rule;
  const char* cron_days;  // the end of its expression
  int64_t days;
  std::optional<int64_t> AutomaticSchedule::*kept;
};
constexpr RetentionPeriod kRetentionPeriods[] = {
    {"daily", " ? * * *)", 1, &AutomaticSchedule::days},
    {"weekly", " ? * SUN *)", 7, &AutomaticSchedule::weeks},
    {"monthly", " 1 * ? *)", 31, &AutomaticSchedule::months},
};

struct TimeOfDay {
  uint32_t hour = 0;
  uint32_t minute = 0;
};

std::optional<TimeOfDay> ParseTimeOfDay(absl::string_view hour, absl::string_view minute) {
  TimeOfDay time;
  if (absl::SimpleAtoi(hour, &time.hour) && absl::SimpleAtoi(minute, &time.minute) &&
      time.hour < 24 && time.minute < 60)
    return time;
  return std::nullopt;
}

std::optional<TimeOfDay> TimeOfRule(const pb::BackupRule& rule, const RetentionPeriod& period) {
  absl::string_view text = rule.schedule();
  if (!absl::ConsumePrefix(&text, "cron(") || !absl::ConsumeSuffix(&text, period.cron_days))
    return std::nullopt;
  const std::pair<std::string, std::string> fields = absl::StrSplit(text, absl::MaxSplits(' ', 1));
  return ParseTimeOfDay(fields.second, fields.first);
}

int64_t DaysKeptBy(const pb::BackupRule& rule) {
  const int64_t days = rule.options().lifecycle().delete_after_days();
  return days > 0 ? days : INT64_MAX;
}

absl::Status ChangeRuleOfPeriod(const RetentionPeriod& period, std::optional<int64_t> kept,
                                TimeOfDay time, const std::string& time_zone, uint64_t now_ms,
                                pb::BackupPlan& plan) {
  auto& rules = *plan.mutable_rules();
  const auto known = std::ranges::find(rules, period.rule, &pb::BackupRule::name);
  if (known == rules.end() && kept.value_or(0) == 0) return absl::OkStatus();
  if (kept == 0) {
    rules.erase(known);
    return absl::OkStatus();
  }
  pb::BackupRule& rule = known == rules.end() ? *rules.Add() : *known;
  if (rule.name().empty()) {
    rule.set_id(period.rule);
    rule.set_name(period.rule);
    *rule.mutable_options() = DefaultBackupOptions(kAutomaticBackupVault);
  }
  if (kept.has_value())
    rule.mutable_options()->mutable_lifecycle()->set_delete_after_days(*kept * period.days);
  const std::string cron = absl::StrCat("cron(", time.minute, " ", time.hour, period.cron_days);
  // A run that is due must not be skipped.
  if (rule.schedule() == cron && rule.time_zone() == time_zone) return absl::OkStatus();
  rule.set_schedule(cron);
  rule.set_time_zone(time_zone);
  if (ScheduleBackupRule(now_ms, rule).ok()) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("'", time_zone, "' is not a time zone, such as Europe/Berlin or UTC."));
}

}  // namespace

AutomaticSchedule ScheduleOfPlan(const pb::BackupPlan& plan) {
  AutomaticSchedule schedule;
  for (const RetentionPeriod& period : kRetentionPeriods) {
    const auto rule = std::ranges::find(plan.rules(), period.rule, &pb::BackupRule::name);
    if (rule == plan.rules().end()) {
      schedule.*period.kept = 0;
      continue;
    }
    const std::optional<TimeOfDay> time = TimeOfRule(*rule, period);
    if (!time.has_value()) continue;
    if (const int64_t days = DaysKeptBy(*rule); days != INT64_MAX && days % period.days == 0)
      schedule.*period.kept = days / period.days;
    if (schedule.time.has_value()) continue;
    schedule.time = absl::StrFormat("%02d:%02d", time->hour, time->minute);
    schedule.time_zone = rule->time_zone();
  }
  return schedule;
}

absl::Status ChangeSchedule(const AutomaticSchedule& change, uint64_t now_ms,
                            pb::BackupPlan& plan) {
  const AutomaticSchedule before = ScheduleOfPlan(plan);
  if (!change.time.has_value() && !before.time.has_value())
    return absl::InvalidArgumentError("The plan has no one time of day, so give one.");
  const std::string text = change.time.value_or(before.time.value_or(""));
  const std::pair<std::string, std::string> fields = absl::StrSplit(text, absl::MaxSplits(':', 1));
  const std::optional<TimeOfDay> time = ParseTimeOfDay(fields.first, fields.second);
  if (!time.has_value())
    return absl::InvalidArgumentError("'" + text + "' is not a time of day from 00:00 to 23:59.");
  const std::string time_zone =
      change.time_zone.value_or(before.time_zone.value_or(kDefaultBackupTimeZone));
  for (const RetentionPeriod& period : kRetentionPeriods) {
    const absl::Status changed =
        ChangeRuleOfPeriod(period, change.*period.kept, *time, time_zone, now_ms, plan);
    if (!changed.ok()) return changed;
  }
  if (!plan.rules().empty()) return absl::OkStatus();
  return absl::InvalidArgumentError("The plan would take no backups.");
}

bool IsCoveredByOtherRule(const pb::BackupPlan& plan, const pb::BackupRule& rule) {
  const auto covers = [&](const pb::BackupRule& other) {
    return other.next_run_ms() == rule.next_run_ms() &&
           other.options().vault() == rule.options().vault() &&
           std::pair(DaysKeptBy(other), other.name()) > std::pair(DaysKeptBy(rule), rule.name());
  };
  return plan.id() == kAutomaticBackupPlan && std::ranges::any_of(plan.rules(), covers);
}

}  // namespace openefs::control
