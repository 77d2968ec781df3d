#include "control/file_systems/holders/mounts.h"

#include <algorithm>
#include <memory>

#include "common/assign_or_return.h"
#include "common/stop_signal.h"
#include "control/core/records/system_client.h"
#include "control/file_systems/holders/clients.h"

namespace openefs::control {
namespace {

constexpr size_t kClientsPerPage = 500;
// A front-end may serve a deleted mount target for a moment, and reports renewals late.
constexpr uint64_t kCutOffWithinMs = 15'000;
// Front-ends report every two seconds, so a mount or an unmount shows within this time.
constexpr int64_t kReportedWithinMs = 3'000;
constexpr int64_t kConnectionPollMs = 250;

// With kUnclear, only the connections can tell.
enum class Leases { kNone, kUnclear, kLive };

// As in EFS, deleting a mount target ends its mounts, although their leases last. A lease that was
// not renewed since may be that of such a client.
Leases JudgeLease(const pb::Holder& holder, const pb::EfsFileSystem& file_system, uint64_t now_ms) {
  if (holder.lease() == pb::Holder::EXPIRED) return Leases::kNone;
  return now_ms > file_system.mount_target_deleted_ms() + kCutOffWithinMs + holder.silent_ms()
             ? Leases::kLive
             : Leases::kUnclear;
}

absl::StatusOr<Leases> FindLeases(metadata::MetadataClient& client,
                                  const pb::EfsFileSystem& file_system, uint64_t now_ms) {
  Leases found = Leases::kNone;
  for (uint64_t after = 0;;) {
    const auto page = ListNfsClients(client, file_system.fs_id(), after, kClientsPerPage);
    if (absl::IsNotFound(page.status())) return found;
    if (!page.ok()) return page.status();
    for (const pb::Holder& holder : page->clients)
      found = std::max(found, JudgeLease(holder, file_system, now_ms));
    if (found == Leases::kLive || !page->more) return found;
    after = page->clients.back().client_id();
  }
}

absl::StatusOr<bool> HasConnection(metadata::MetadataClient& client, FileSystemId id) {
  pb::Operation list;
  list.mutable_list_front_ends()->set_without_clients(true);
  const absl::StatusOr<pb::OperationResult> listed = Execute(client, kSystemGroup, list);
  if (!listed.ok()) return listed.status();
  return std::ranges::any_of(listed->front_ends().front_ends(), [&](const pb::FrontEnd& front_end) {
    return std::ranges::count(front_end.mounted_file_systems(), id) > 0;
  });
}

}  // namespace

absl::StatusOr<bool> IsMounted(metadata::MetadataClient& client,
                               const pb::EfsFileSystem& file_system, uint64_t now_ms) {
  if (file_system.state() == pb::EFS_CREATING || file_system.state() == pb::EFS_DELETING)
    return false;
  OPENEFS_ASSIGN_OR_RETURN(const Leases leases, FindLeases(client, file_system, now_ms));
  if (leases == Leases::kLive) return true;
  StopSignal pause;
  // A client that has just mounted it has a connection that is not reported yet.
  int64_t waited_ms = leases == Leases::kUnclear ? kReportedWithinMs : 0;
  pause.Sleep(waited_ms);
  for (;; waited_ms += kConnectionPollMs) {
    OPENEFS_ASSIGN_OR_RETURN(const bool is_connected, HasConnection(client, file_system.fs_id()));
    if (!is_connected || waited_ms >= kReportedWithinMs) return is_connected;
    pause.Sleep(kConnectionPollMs);
  }
}

}  // namespace openefs::control
