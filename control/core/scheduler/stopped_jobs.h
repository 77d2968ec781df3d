// A job that meets a violated invariant (common/violations.h) stops for that subject: a file
// system, or its backups in one store. The stop is a record of the system group, so it holds for
// all control nodes and outlasts restarts. It ends when an operator resumes the job, or with the
// file system if that is its subject. Calls block; other errors are those of the record store.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/return_if_error.h"
#include "common/violations.h"
#include "metadata/client/record_store.h"

namespace openefs::control {

struct StoppedJob {
  std::string job;
  std::string subject;  // without a slash
  std::string violation;
};

absl::StatusOr<std::vector<StoppedJob>> ListStoppedJobs(metadata::RecordStore& records);
absl::Status ResumeJob(metadata::RecordStore& records, const StoppedJob& stopped);
absl::Status ResumeJobsOf(metadata::RecordStore& records, const std::string& subject);

// The work of one job on one subject.
class JobGuard {
 public:
  JobGuard(metadata::RecordStore records, const std::string& job, const std::string& subject);

  // `step` returns a Status or StatusOr. It does not run while the job is stopped; the result is
  // then the violation that has stopped it.
  template <typename Step>
  auto Run(const Step& step) -> decltype(step()) {
    OPENEFS_RETURN_IF_ERROR(CheckNotStopped());
    auto outcome = step();
    OPENEFS_RETURN_IF_ERROR(StopIfViolated(StatusOfStep(outcome)));
    return outcome;
  }

  // Returns `outcome`, unless the stop cannot be stored.
  absl::Status StopIfViolated(const absl::Status& outcome);

 private:
  static const absl::Status& StatusOfStep(const absl::Status& status) { return status; }
  template <typename Value>
  static const absl::Status& StatusOfStep(const absl::StatusOr<Value>& outcome) {
    return outcome.status();
  }

  absl::Status CheckNotStopped();

  metadata::RecordStore records_;
  const std::string key_;
};

}  // namespace openefs::control
