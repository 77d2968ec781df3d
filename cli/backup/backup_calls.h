// What the commands that call the AWS Backup API have in common.
#pragma once

#include <string>

#include "cli/input/efs_command.h"

namespace openefs::cli {

// The id at the end of the ARN in `member`.
std::string IdInArn(const boost::json::value& item, const char* member);
// "2026-12-31 05:00:00", in UTC. "never" if the member is absent.
std::string BackupTimeOf(const boost::json::value& item, const char* member);
std::string BackupBytesOf(const boost::json::value& item, const char* member);

// A line for each rule in the answer of GetBackupSchedule.
void PrintBackupRules(const boost::json::object& schedule);

// Takes an id or an ARN.
std::string RecoveryPointArn(const EfsCalls& calls, const std::string& point);

// These take the description of a backup or restore job.
std::string BackupJobState(const boost::json::value& job);
std::string BackupJobProgress(const boost::json::value& job);

// Shows progress on standard error until the job ends. An error unless it is COMPLETED or PARTIAL.
absl::StatusOr<boost::json::object> AwaitBackupJob(EfsCalls& calls, boost::json::object job);
// For a PARTIAL job, lists its files on standard error and returns an error.
absl::Status ReportLostFiles(const boost::json::object& job);

}  // namespace openefs::cli
