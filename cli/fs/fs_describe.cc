// `openefs fs describe`: all about one file system, and how to mount it.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "cli/fs/access_options.h"
#include "cli/fs/copy_progress.h"
#include "cli/fs/meter_text.h"
#include "cli/fs/mount_targets.h"
#include "cli/fs/user_groups_text.h"
#include "cli/input/command.h"
#include "cli/input/efs_command.h"
#include "cli/output/access_notice.h"
#include "cli/output/safe_printf.h"
#include "common/assign_or_return.h"
#include "metadata/client/source_ports.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"

namespace openefs::cli {
namespace {

struct DescribeOptions : EfsOptions {
  std::string file_system;
  bool tls = false;
};

std::string TimeText(uint64_t unix_ms) {
  return absl::FormatTime("%Y-%m-%d %H:%M:%S UTC",
                          absl::FromUnixMillis(static_cast<int64_t>(unix_ms)), absl::UTCTimeZone());
}

// That and how far its data key is changed; empty: it never was.
absl::StatusOr<std::string> DescribeKeyChange(EfsCalls& calls, const std::string& id) {
  const auto record = calls.records().Read(efs_keys::KeyChange(id));
  if (!record.ok()) return record.status();
  pb::EfsKeyChange change;
  if (record->revision == 0 || !change.ParseFromString(record->value)) return "";
  const std::string begun = TimeText(change.begun_ms());
  return absl::StrCat(
      "rotated ", begun, ", ", change.rewritten_bytes() >> 20, " MiB re-encrypted, ",
      change.done_ms() == 0 ? "in progress" : absl::StrCat("done ", TimeText(change.done_ms())));
}

std::string BackupPolicyText(const pb::EfsFileSystem& file_system) {
  if (file_system.automatic_backups()) return "automatic backups are on";
  if (file_system.backup_choice() == pb::EfsFileSystem::AWAITS_STORE)
    return "automatic backups are off until you set a store: openefs backup set-store --help";
  return absl::StrCat("automatic backups are off: openefs backup policy ", file_system.id(), " on");
}

absl::Status Describe(EfsCalls& calls, const DescribeOptions& options) {
  const auto id = calls.FindFileSystem(options.file_system);
  if (!id.ok()) return id.status();
  calls.FindKeys(options.location).IgnoreError();  // then nothing is said of its key's state
  const boost::json::object which = {{"FileSystemId", *id}};
  auto found = calls.List("DescribeFileSystems", "FileSystems", which);
  if (!found.ok()) return found.status();
  const auto targets = calls.List("DescribeMountTargets", "MountTargets",
                                  {{"FileSystemId", *id}, {"WithAccessPoints", true}});
  if (!targets.ok()) return targets.status();
  const auto key_change = DescribeKeyChange(calls, *id);
  if (!key_change.ok()) return key_change.status();
  const auto meter = calls.Call("DescribeMeter", which);
  if (!meter.ok()) return meter.status();
  OPENEFS_ASSIGN_OR_RETURN(const std::string access, AccessSummaryOf(calls, *id));
  boost::json::object& file_system = found->at(0).as_object();
  if (options.json) {
    file_system["MountTargets"] = *targets;
    file_system["Meter"] = *meter;
    file_system["Access"] = access;
    if (!key_change->empty()) file_system["DataKey"] = *key_change;
    PrintJson(file_system);
    return absl::OkStatus();
  }
  const std::string key =
      TextOf(file_system, file_system.contains("KmsKeyId") ? "KmsKeyId" : "DefaultKmsKeyId");
  SafePrintf("id      %s\nname    %s\nstate   %s\nbytes   %s\nkey     %s\ntags    %s\n",
             id->c_str(), TextOf(file_system, "Name"), TextOf(file_system, "LifeCycleState"),
             SizeOf(file_system), key.empty() ? "none, it is not encrypted" : key,
             TextOf(file_system, "Tags"));
  SafePrintf("dns     %s.efs.%s.amazonaws.com\n", id->c_str(), calls.network().region);
  SafePrintf("access  %s\n", access);
  OPENEFS_ASSIGN_OR_RETURN(const pb::EfsFileSystem record, calls.ReadFileSystem(*id));
  SafePrintf("ports   %s\n", metadata::SummarizeSourcePorts(record));
  SafePrintf("acls    %s\n", file_system.contains("Acls") ? "on" : "off");
  SafePrintf("backup  %s\n", BackupPolicyText(record));
  if (file_system.contains("Copy")) SafePrintf("copy    %s\n", CopyText(file_system.at("Copy")));
  if (file_system.contains("DeletionProtection")) std::puts("deletion protection is on");
  if (file_system.contains("UserGroups")) {
    OPENEFS_ASSIGN_OR_RETURN(const std::string groups, UserGroupsText(calls));
    SafePrintf("groups  %s\n", groups);
  }
  const std::string problem = TextOf(file_system, "KeyProblem");
  if (!problem.empty()) SafePrintf("PROBLEM %s\n", problem);
  if (!key_change->empty()) SafePrintf("data key %s\n", key_change->c_str());
  PrintMeter(file_system, *meter);
  PrintMountLines(calls, *targets, options.tls);
  PrintInheritedAccessNotice(calls, *id);
  return absl::OkStatus();
}

}  // namespace

void AddFsDescribeCommand(CLI::App& fs, int* exit_code) {
  auto options = std::make_shared<DescribeOptions>();
  CLI::App* describe = fs.add_subcommand("describe", "Show a file system and its mount commands");
  describe->add_option("file-system", options->file_system, "Id or name")->required();
  AddEfsOptions(*describe, options.get());
  describe->add_flag("--tls", options->tls, "Print mount commands with xprtsec=tls")
      ->excludes("--json");
  describe->callback([options, exit_code] {
    *exit_code =
        RunEfsCommand(*options, [&](EfsCalls& calls) { return Describe(calls, *options); });
  });
}

}  // namespace openefs::cli
