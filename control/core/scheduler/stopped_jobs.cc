#include "control/core/scheduler/stopped_jobs.h"

#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/assign_or_return.h"
#include "common/log.h"
#include "control/core/records/typed_records.h"

namespace openefs::control {
namespace {

// By subject and job. The value is the text of the violation.
constexpr std::string_view kStoppedJobs = "stopped-job/";

std::string StoppedJobKey(const std::string& subject, const std::string& job) {
  return absl::StrCat(std::string(kStoppedJobs), subject, "/", job);
}

}  // namespace

absl::StatusOr<std::vector<StoppedJob>> ListStoppedJobs(metadata::RecordStore& records) {
  std::vector<StoppedJob> all;
  const auto add = [&all](const metadata::Record& record) {
    const std::pair<std::string, std::string> names =
        absl::StrSplit(record.key.substr(kStoppedJobs.size()), '/');
    all.push_back({.job = names.second, .subject = names.first, .violation = record.value});
    return absl::OkStatus();
  };
  OPENEFS_RETURN_IF_ERROR(metadata::ForEachRecord(records, std::string(kStoppedJobs), add));
  return all;
}

absl::Status ResumeJob(metadata::RecordStore& records, const StoppedJob& stopped) {
  const std::string key = StoppedJobKey(stopped.subject, stopped.job);
  return records.Change(metadata::RecordChange().Remove(key)).status();
}

absl::Status ResumeJobsOf(metadata::RecordStore& records, const std::string& subject) {
  return RemoveRecordsUnder(records, StoppedJobKey(subject, ""));
}

JobGuard::JobGuard(metadata::RecordStore records, const std::string& job,
                   const std::string& subject)
    : records_(std::move(records)), key_(StoppedJobKey(subject, job)) {}

absl::Status JobGuard::CheckNotStopped() {
  OPENEFS_ASSIGN_OR_RETURN(const metadata::Record stop, records_.Read(key_));
  return stop.revision == 0 ? absl::OkStatus() : ViolationStatus(stop.value);
}

absl::Status JobGuard::StopIfViolated(const absl::Status& outcome) {
  if (!IsViolation(outcome)) return outcome;
  const std::string violation(outcome.message());
  OPENEFS_ASSIGN_OR_RETURN(
      const bool is_stored,
      records_.Change(metadata::RecordChange().If(key_, 0).Put(key_, violation)));
  if (is_stored)
    Log(LogLevel::kError, "control.job.stopped", {{"record", key_}, {"violation", violation}});
  return outcome;
}

}  // namespace openefs::control
