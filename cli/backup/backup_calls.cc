#include "cli/backup/backup_calls.h"

#include <chrono>
#include <cstdint>
#include <cstdio>
#include <string>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "cli/output/notice.h"
#include "cli/output/safe_printf.h"
#include "common/text.h"
#include "control/health/status/phrases.h"

namespace openefs::cli {
namespace {

constexpr auto kBackupPoll = std::chrono::milliseconds(250);
constexpr int kPollsPerProgressLine = 20;

bool IsBackupJobActive(const boost::json::value& job) {
  const std::string state = BackupJobState(job);
  return state == "CREATED" || state == "PENDING" || state == "RUNNING";
}

}  // namespace

std::string IdInArn(const boost::json::value& item, const char* member) {
  const std::string arn = TextOf(item, member);
  return arn.substr(arn.find_last_of(":/") + 1);
}

std::string BackupTimeOf(const boost::json::value& item, const char* member) {
  const boost::json::value* seconds = item.as_object().if_contains(member);
  if (seconds == nullptr) return "never";
  return absl::FormatTime("%F %T", absl::FromUnixSeconds(seconds->to_number<int64_t>()),
                          absl::UTCTimeZone());
}

std::string BackupBytesOf(const boost::json::value& item, const char* member) {
  return control::ByteSizeText(item.at(member).to_number<uint64_t>());
}

void PrintBackupRules(const boost::json::object& schedule) {
  for (const boost::json::value& rule : schedule.at("Rules").as_array()) {
    const std::string days = TextOf(rule, "DeleteAfterDays");
    SafePrintf("%s: next run (UTC) %s, kept %s\n", TextOf(rule, "RuleName"),
               BackupTimeOf(rule, "NextExecutionDate"),
               days.empty() ? "until deleted" : days + (days == "1" ? " day" : " days"));
  }
}

std::string RecoveryPointArn(const EfsCalls& calls, const std::string& point) {
  if (point.starts_with("arn:")) return point;
  return absl::StrCat("arn:aws:backup:", calls.network().region, ":", calls.account(),
                      ":recovery-point:", point);
}

std::string BackupJobState(const boost::json::value& job) {
  if (job.as_object().contains("Partial")) return "PARTIAL";
  return TextOf(job, job.as_object().contains("BackupJobId") ? "State" : "Status");
}

std::string BackupJobProgress(const boost::json::value& job) {
  const std::string message = TextOf(job, "StatusMessage");
  const std::string copied = BackupBytesOf(job, "BytesTransferred") + " copied";
  if (!IsBackupJobActive(job)) return message.empty() ? copied : message;
  if (!message.empty()) return absl::StrCat(copied, ", retrying: ", message);
  if (BackupJobState(job) != "RUNNING") return "waiting to start";
  const boost::json::value* left = job.as_object().if_contains("SecondsLeft");
  return absl::StrCat(TextOf(job, "PercentDone"), " %, ", copied, ", ",
                      control::TimeLeftText(left == nullptr ? 0 : left->to_number<uint64_t>()));
}

absl::StatusOr<boost::json::object> AwaitBackupJob(EfsCalls& calls, boost::json::object job) {
  const std::string kind = job.contains("BackupJobId") ? "BackupJob" : "RestoreJob";
  const std::string id = TextOf(job, kind + "Id");
  for (int poll = 1; IsBackupJobActive(job); ++poll) {
    if (poll % kPollsPerProgressLine == 0) {
      std::fprintf(stderr, "%s\n", EscapeUnprintable(BackupJobProgress(job)).c_str());
    }
    std::this_thread::sleep_for(kBackupPoll);
    auto described = calls.Call("Describe" + kind, {{kind + "Id", id}});
    if (!described.ok()) {
      return absl::UnavailableError(absl::StrCat(
          "job ", id, " continues; see `openefs backup jobs`: ", described.status().message()));
    }
    job = *std::move(described);
  }
  if (BackupJobState(job) == "COMPLETED" || BackupJobState(job) == "PARTIAL") return job;
  return absl::AbortedError(
      absl::StrCat("job ", id, " is ", BackupJobState(job), ": ", TextOf(job, "StatusMessage")));
}

absl::Status ReportLostFiles(const boost::json::object& job) {
  if (BackupJobState(job) != "PARTIAL") return absl::OkStatus();
  if (const boost::json::value* paths = job.if_contains("LostFiles")) {
    for (const boost::json::value& path : paths->as_array())
      PrintNotice("incomplete: " + std::string(path.as_string()));
  }
  return absl::AbortedError("the job is PARTIAL: " + TextOf(job, "StatusMessage"));
}

}  // namespace openefs::cli
