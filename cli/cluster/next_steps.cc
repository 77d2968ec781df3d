#include "cli/cluster/next_steps.h"

#include <cstdio>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "cli/output/notice.h"
#include "common/host_port.h"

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
  if (!has_subnets) {
    step("openefs cluster add-subnet --help", "further file systems need addresses");
  } else {
    step("openefs fs create files", "a file system for the client networks");
  }
  const HostRole* const api = FindHostRole(roles, Role::kControl);
  if (api == nullptr || api->config.api_listen.empty()) return;
  step("openefs access create admin",
       absl::StrCat("a key for the console, https://",
                    JoinHostPort(AdvertisedHost(api->config), PortIn(api->config.api_listen)),
                    "/console/"));
}

}  // namespace openefs::cli
