// What subcommands have in common that call the EFS API for an administrator.
#pragma once

#include <CLI/CLI.hpp>
#include <boost/json/object.hpp>
#include <functional>
#include <memory>
#include <string>

#include "host/connection/efs_calls.h"
#include "proto/efs_keys.h"

namespace openefs::cli {

struct EfsOptions {
  ClusterLocation location;
  bool json = false;  // for programs: what the API answers
  std::string account = efs_keys::kUsualAccount;
};

// Connects, runs `body`, and says in one line what went wrong. The exit code.
int RunEfsCommand(const EfsOptions& options, const std::function<absl::Status(EfsCalls&)>& body);

// Adds `--config`, `--data-dir` and `--json`.
void AddEfsOptions(CLI::App& command, EfsOptions* options);
// Adds `--account`, with which an administrator recovers the file systems of other accounts.
void AddAccountOption(CLI::App& command, EfsOptions* options);

// "" for a member that is not there.
std::string TextOf(const boost::json::value& item, const std::string& member);

// The metered bytes in a description of a file system. "unknown": its group did not answer in time.
std::string SizeOf(const boost::json::value& file_system);

void PrintJson(const boost::json::value& value);

}  // namespace openefs::cli
