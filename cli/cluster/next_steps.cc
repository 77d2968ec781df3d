#include "cli/cluster/next_steps.h"

#include <cstdio>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "cli/output/notice.h"
#include "common/host_port.h"
#include "server/exports/standby_zones.h"

namespace openefs::cli {

void PrintNextSteps(const std::vector<HostRole>& roles, bool awaits_hosts, bool has_subnets) {
  const auto step = [](const std::string& command, const std::string& purpose) {
    PrintNotice(absl::StrFormat("  %-48s  # %s", command, purpose));
  };
  std::fflush(stdout);
  PrintNotice(awaits_hosts ? "Next steps, once all hosts have joined:" : "Next steps:");
  step("openefs cluster backup-keys openefs-keys.backup", "then move the file off this host");
  step("openefs backup set-store --help", "choose where backups go");
  step("openefs notices set --help", "hear of trouble by mail or webhook");
  const HostRole* const front_end = FindHostRole(roles, Role::kFrontend);
  const auto networks =
      nfs4::NetworksOf(front_end == nullptr ? "" : front_end->config.mount_target_interface);
  if (!has_subnets) {
    step("openefs cluster add-subnet --help", "further file systems need addresses");
  } else if (networks.empty() || awaits_hosts) {
    step("openefs fs create --help", "create a file system, and say who may mount it");
  } else {
    step("openefs fs create files --allow " + networks.front(), "a file system for this network");
  }
  const HostRole* const api = FindHostRole(roles, Role::kControl);
  if (api == nullptr || api->config.api_listen.empty()) return;
  step("openefs access create admin",
       absl::StrCat("a key for the console, https://",
                    JoinHostPort(AdvertisedHost(api->config), PortIn(api->config.api_listen)),
                    "/console/"));
}

}  // namespace openefs::cli
