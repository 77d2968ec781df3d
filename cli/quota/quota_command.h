// What the `openefs quota` commands share.
#pragma once

#include <boost/json/array.hpp>
#include <string>

#include "cli/connection/efs_command.h"

namespace openefs::cli {

struct QuotaOptions : EfsOptions {
  std::string file_system;
  boost::json::object members;  // of the API's request
};

// The file system, at most one of --path, --access-point, --user and --group, and AddEfsOptions.
void AddQuotaOptions(CLI::App& command, QuotaOptions* options);

// `options.members` with FileSystemId.
absl::StatusOr<boost::json::object> QuotaRequest(EfsCalls& calls, const QuotaOptions& options);

void PrintQuotas(const boost::json::array& quotas);

}  // namespace openefs::cli
