// `openefs cluster token list`: which tokens are good, and for how long.
#include <CLI/CLI.hpp>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "cli/output/table.h"
#include "control/cluster/enrolment/join_tokens.h"
#include "host/connection/cluster_connection.h"

namespace openefs::cli {
namespace {

std::string Left(int64_t ms) {
  if (ms <= 0) return "ended";
  const int64_t minutes = (ms + 59'999) / 60'000;
  return minutes < 120 ? absl::StrCat(minutes, " min") : absl::StrCat(minutes / 60, " h");
}

int RunTokenList(const ClusterLocation& location) {
  const auto cluster = ConnectToCluster(location);
  if (!cluster.ok()) return ReportError(cluster.status());
  const auto tokens = control::ListJoinTokens(*cluster->client);
  if (!tokens.ok()) return ReportError(tokens.status());
  Table table({"TOKEN", "ROLES", "LEFT", "HOSTS LEFT"});
  for (const control::TokenInfo& token : *tokens) {
    table.Add({token.id, token.roles.empty() ? "all" : absl::StrJoin(token.roles, ","),
               Left(token.left_ms), token.hosts_left ? absl::StrCat(*token.hosts_left) : "any"});
  }
  table.Print();
  return 0;
}

}  // namespace

void AddClusterTokenListCommand(CLI::App& token, int* exit_code) {
  auto location = std::make_shared<ClusterLocation>();
  CLI::App* list = token.add_subcommand("list", "List join tokens, without their secrets");
  AddClusterLocationOptions(*list, location.get());
  list->callback([location, exit_code] { *exit_code = RunTokenList(*location); });
}

}  // namespace openefs::cli
