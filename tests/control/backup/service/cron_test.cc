#include <catch2/catch.hpp>
#include <cstdint>
#include <map>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "control/backup/service/cron.h"

namespace openefs::control::backup_test {

TEST_CASE("cron schedules run when AWS's do", "[backup]") {
  struct Row {
    const char* fields = "";
    const char* after = "";
    const char* next = "";
    const char* zone = "Etc/UTC";
  };
  const Row rows[] = {{"0 5 ? * * *", "2027-01-01 04:59", "2027-01-01 05:00"},
                      {"0 5 ? * * *", "2027-12-31 05:00", "2028-01-01 05:00"},
                      {"15 5/12 * * ? *", "2027-01-01 06:00", "2027-01-01 17:15"},
                      {"0,30 22-2 * * ? *", "2027-01-01 23:30", "2027-01-02 00:00"},
                      {"0 0 ? * mon-FRI *", "2027-01-01 00:00", "2027-01-04 00:00"},
                      {"0 0 ? * 1 *", "2027-01-01 00:00", "2027-01-03 00:00"},
                      {"0 0 ? * L *", "2027-01-01 00:00", "2027-01-02 00:00"},
                      {"0 0 ? * 6L *", "2027-01-01 00:00", "2027-01-29 00:00"},
                      {"0 0 ? * THU#1 *", "2027-01-01 00:00", "2027-01-07 00:00"},
                      {"0 0 L FEB ? 2028", "2027-01-01 00:00", "2028-02-29 00:00"},
                      {"0 0 LW * ? *", "2027-01-01 00:00", "2027-01-29 00:00"},
                      {"0 0 1W 4-5 ? *", "2027-04-02 00:00", "2027-05-03 00:00"},
                      {"0 0 31W * ? *", "2027-04-01 00:00", "2027-05-31 00:00"},
                      {"0 0 30 2 ? *", "2027-01-01 00:00", "1970-01-01 00:00"},
                      {"30 2 * * ? *", "2027-03-27 12:00", "2027-03-28 01:00", "Europe/Berlin"},
                      {"30 2 * * ? *", "2027-10-31 00:30", "2027-11-01 01:30", "Europe/Berlin"}};
  for (const Row& row : rows) {
    INFO(row.fields);
    absl::Time after;
    REQUIRE(absl::ParseTime("%Y-%m-%d %H:%M", row.after, &after, nullptr));
    const auto cron = CronSchedule::Parse(absl::StrCat("cron(", row.fields, ")"), row.zone);
    REQUIRE(cron.status() == absl::OkStatus());
    const auto next_ms = static_cast<int64_t>(cron->NextAfter(absl::ToUnixMillis(after)));
    CHECK(absl::FormatTime("%F %R", absl::FromUnixMillis(next_ms), absl::UTCTimeZone()) ==
          row.next);
  }
}

TEST_CASE("a wrong cron schedule names its field", "[backup]") {
  const std::map<std::string, std::string> causes = {
      {"rate(1 day)", "must be cron("},
      {"cron(0 5 * * *)", "must be cron("},
      {"cron(60 5 * * ? *)", "invalid minute"},
      {"cron(0 */0 * * ? *)", "invalid hour"},
      {"cron(0 5 1,2W * ? *)", "invalid day of the month"},
      {"cron(0 5 * 1- ? *)", "invalid month"},
      {"cron(0 5 ? * 0 *)", "invalid day of the week"},
      {"cron(0 5 ? * 2#6 *)", "invalid day of the week"},
      {"cron(0 5 1 * 2 *)", "must have ?"},
      {"cron(0 5 * * ? 99999999999)", "invalid year"}};
  for (const auto& [expression, cause] : causes) {
    CHECK_THAT(CronSchedule::Parse(expression, "UTC").status().ToString(), Catch::Contains(cause));
  }
  for (const char* zone :
       {"", "Mars/Olympus", "Europe", "Europe/../UTC", "/usr/share/zoneinfo/UTC"}) {
    CHECK(absl::IsInvalidArgument(CronSchedule::Parse("cron(0 5 * * ? *)", zone).status()));
  }
}

}  // namespace openefs::control::backup_test
