// What the audit log records of a command line.
#pragma once

#include "host/connection/command_audit.h"

namespace CLI {
class App;
}  // namespace CLI

namespace openefs::cli {

// After parsing. Values that may be secret are hidden.
CommandAudit::Kind DescribeCommand(const CLI::App& program, control::AuditRecord& record);

}  // namespace openefs::cli
