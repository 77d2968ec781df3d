// `openefs cluster join`: makes this host part of a cluster, with the token that another one
// printed.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "cli/cluster/first_mount.h"
#include "cli/cluster/issue_token.h"
#include "cli/input/command.h"
#include "cli/input/host_flags.h"
#include "cli/output/report.h"
#include "cli/output/terminal.h"
#include "common/assign_or_return.h"
#include "common/log.h"
#include "host/membership/join_cluster.h"
#include "host/setup/root_key_file.h"

namespace openefs::cli {
namespace {

struct JoinOptions {
  HostOptions host;
  std::string token;
};

absl::Status JoinAndTell(const JoinOptions& options) {
  OPENEFS_ASSIGN_OR_RETURN(const std::string text,
                           options.token.empty() ? ReadJoinToken() : options.token);
  OPENEFS_ASSIGN_OR_RETURN(const auto token, control::JoinToken::Parse(text));
  OPENEFS_ASSIGN_OR_RETURN(const JoinedHost host, JoinCluster(options.host, token, Terminal()));
  if (options.host.no_start) {
    PrintHowToStart(options.host.config_dir);
    return absl::OkStatus();
  }
  std::vector<std::string> names;
  for (const HostRole& role : host.roles) names.push_back(role.name);
  std::printf("%s serves in %s: %s\n", host.address.c_str(), options.host.az.c_str(),
              absl::StrJoin(names, ", ").c_str());
  const HostRole* front_end = FindHostRole(host.roles, Role::kFrontend);
  if (front_end == nullptr) return absl::OkStatus();
  return PrintFirstMount(options.host.config_dir, *front_end);
}

int RunClusterJoin(const JoinOptions& options) {
  SetLogLevel(LogLevel::kError);
  LetRolesReachNewFiles();
  const absl::Status status = JoinAndTell(options);
  return status.ok() ? 0 : ReportError(status);
}

}  // namespace

void AddClusterJoinCommand(CLI::App& cluster, int* exit_code) {
  auto options = std::make_shared<JoinOptions>();
  CLI::App* join = cluster.add_subcommand(
      "join", "Add this host to a cluster. Repeat it to resume, or to add disks and roles");
  join->add_option(
      "token", options->token,
      "From `openefs cluster init` or `openefs cluster token create`. Default: read it "
      "from standard input, where `ps` does not show it");
  AddHostOptions(*join, &options->host);
  join->callback([join, options, exit_code] {
    options->host.given_flags = GivenFlags(*join);
    *exit_code = RunClusterJoin(*options);
  });
}

}  // namespace openefs::cli
