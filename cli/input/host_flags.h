// The flags that describe the host which a command sets up.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "host/setup/host_options.h"

namespace CLI {
class App;
}  // namespace CLI

namespace openefs::cli {

void AddHostOptions(CLI::App& command, HostOptions* options);
void AddBindOption(CLI::App& command, HostOptions* options);
// After parsing.
std::set<std::string> GivenFlags(const CLI::App& command);

// --roles, which takes names of roles.
void AddRolesOption(CLI::App& command, const std::string& help, std::vector<std::string>* roles);

}  // namespace openefs::cli
