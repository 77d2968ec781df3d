#include "server/nfs4/mount_log.h"

#include "common/log.h"
#include "common/metrics/metrics.h"

namespace openefs::nfs4 {
namespace {

metrics::Counter& Mounts(const std::string& result) {
  return metrics::GetCounter(
      "openefs_nfs_mounts_total",
      "Authorization results of NFS connections, counted again when a result changes",
      {{"result", result}});
}

std::string RightsOf(const Export& exported) {
  std::string rights = exported.may_write ? "write" : "read";
  return exported.may_be_root ? rights + ",root" : rights;
}

}  // namespace

void MountLog::TurnedAway(const Arrival& arrival, const std::string& file_system,
                          const absl::Status& why) {
  static metrics::Counter& turned_away = Mounts("turned_away");
  turned_away.Add();
  if (!file_system.empty())
    refused_mounts_.Note(arrival.peer, file_system, std::string(why.message()), "");
  const std::optional<uint64_t> left_out = refused_.Pass();
  if (!left_out) return;
  Log(LogLevel::kInfo, "server.connection_refused",
      {{"address", arrival.address},
       {"client", arrival.peer},
       {"file_system", file_system},
       {"reason", std::string(why.message())},
       {"left_out", *left_out}});
}

void MountLog::KeyChanged(const Arrival& arrival, const Export& exported) {
  const std::optional<uint64_t> left_out = refused_.Pass();
  if (!left_out) return;
  const bool served = exported.data_status == NFS4_OK;
  Log(served ? LogLevel::kInfo : LogLevel::kWarning,
      served ? "server.data_is_back" : "server.data_waits_for_key",
      {{"address", arrival.address},
       {"client", arrival.peer},
       {"file_system", exported.fs_id()},
       {"reason", exported.data_reason},
       {"left_out", *left_out}});
}

void MountLog::Decided(const Arrival& arrival, const Export& exported) {
  static metrics::Counter& mounted = Mounts("mounted");
  static metrics::Counter& refused = Mounts("refused");
  (exported.may_mount ? mounted : refused).Add();
  const std::string& file_system = exported.flow.file_system;
  if (exported.may_mount) {
    refused_mounts_.Forget(arrival.peer, file_system);
  } else {
    refused_mounts_.Note(arrival.peer, file_system, exported.reason, exported.remedy);
  }
  const std::optional<uint64_t> left_out = (exported.may_mount ? allowed_ : refused_).Pass();
  if (!left_out) return;
  Log(LogLevel::kInfo, exported.may_mount ? "server.mount" : "server.mount_refused",
      {{"address", arrival.address},
       {"client", arrival.peer},
       {"port", arrival.peer_port},
       {"file_system", file_system},
       {"tls", arrival.secure},
       {"access_point", arrival.access_point},
       {"principal", arrival.principal},
       {"rights", exported.may_mount ? RightsOf(exported) : "none"},
       {"reason", exported.reason},
       {"remedy", exported.remedy},
       {"left_out", *left_out}});
}

}  // namespace openefs::nfs4
