// What the `openefs quota` commands share.
#pragma once

#include <boost/json/array.hpp>
#include <string>

#include "cli/input/efs_command.h"

namespace openefs::cli {

struct QuotaOptions : EfsOptions {
  std::string file_system;
  boost::json::object members;  // of the API's request
  bool is_default = false;      // its Directory is the path of a default quota
};

// The file system, at most one of --path, --access-point, --user and --group, and AddEfsOptions.
// Returns the group of those that exclude each other.
CLI::App& AddQuotaOptions(CLI::App& command, QuotaOptions* options);
CLI::Option* AddEachInOption(CLI::App& which, QuotaOptions* options);

// `options.members` with FileSystemId, and with numbers for the names of owners.
absl::StatusOr<boost::json::object> QuotaRequest(EfsCalls& calls, const QuotaOptions& options);

void PrintQuotas(const boost::json::array& quotas, const boost::json::array& defaults = {});

}  // namespace openefs::cli
