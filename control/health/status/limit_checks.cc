// The health check of hard limits.
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "control/health/status/health_checks.h"
#include "control/health/status/limit_uses.h"

namespace openefs::control {
namespace {

constexpr uint64_t kNearLimitPercent = 80;

struct KnownLimit {
  const char* name;
  const char* noun;
  const char* consequence;  // of reaching it
  bool degrades;            // reaching it affects clients, and not only further growth
  const char* command;
  const char* hint;
};

constexpr KnownLimit kKnownLimits[] = {
    {"client_lock_ranges", "locked ranges", "its further locks fail with EDQUOT", false,
     "openefs fs locks --help", "look for an application that leaks locks"},
    {"client_sessions", "sessions", "it cannot create another", false, "openefs fs clients --help",
     "look for a client that leaks sessions"},
    {"client_states", "opens and lock states", "its further opens fail with EDQUOT", false,
     "openefs fs clients --help", "look for an application that leaks open files"},
    {"clients", "clients", "new clients cannot mount", true, "openefs cluster migrate --help",
     "move a file system to another group"},
    {"connections", "NFS connections", "new connections are closed", true,
     "openefs cluster token create", "then run `openefs cluster join` on a new host in that zone"},
    {"data_nodes", "data nodes, including removed ones", "no disk can be added or replaced", false,
     "", ""},
    {"file_descriptors", "file descriptors", "new connections are refused", true,
     "systemctl show --property Id,LimitNOFILE 'openefs-*'",
     "on that host; raise it with `systemctl edit` and restart the role"},
    {"file_lock_ranges", "locked ranges", "further locks of that file fail with EDQUOT", false,
     "openefs fs locks --help", "it shows who holds them"},
    {"file_systems", "file systems and shards", "no file system can be created", false,
     "openefs fs list", "delete those that are unused"},
    {"floating_addresses", "mount target addresses",
     "its heartbeats can be late, and its clients may have to reconnect", false,
     "openefs cluster token create", "then run `openefs cluster join` on a new host in that zone"},
    {"front_ends", "front-ends", "further front-ends take no mount targets", false, "", ""},
    {"max_io_ids", "Max I/O file systems ever created", "no more can be created", false, "", ""},
    {"metadata_groups", "metadata groups", "new file systems share the existing groups", false, "",
     ""},
    {"metadata_nodes", "metadata nodes", "no metadata node can join", false, "", ""},
    {"one_zone_placement_groups", "One Zone placement groups",
     "no further zone can have One Zone file systems", false, "", ""},
    {"shadow_clients", "shadow client records",
     "Max I/O clients wait for shards that they have not used", true,
     "openefs cluster token create",
     "then run `openefs cluster join` on a new host, to add a metadata node"},
    {"pool_disks", "data disks that its placement groups suffice for",
     "further disks fill less evenly and do not speed up a rebuild", false, "", ""},
};

}  // namespace

void HealthChecks::CheckLimits() {
  for (const pb::LimitUse& use : FullestLimits(seen_)) {
    if (PercentUsed(use) < kNearLimitPercent) continue;
    // A node of a later release may have limits that this program does not know.
    KnownLimit known = {"", use.name().c_str(), "requests for more fail", false, "", ""};
    for (const KnownLimit& each : kKnownLimits) {
      if (use.name() == each.name) known = each;
    }
    const bool is_reached = use.used() >= use.limit();
    Add(is_reached && known.degrades ? Health::kDegraded : Health::kHealthy, DataSafety::kSafe,
        absl::StrCat("Limit ", is_reached ? "reached" : "nearly reached", ": ",
                     use.scope().empty() ? "the cluster" : use.scope(), " has ", use.used(), " of ",
                     use.limit(), " ", known.noun, is_reached ? ", so " : ". At the limit, ",
                     known.consequence, "."),
        {known.command, known.hint});
  }
}

}  // namespace openefs::control
