// Mounts of SERVER:/fs-ID (metadata/client/legacy_paths.h). They share the connection and the
// session of "/". Each COMPOUND runs in one export, which its first file decides.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "server/nfs4/compound_context.h"
#include "server/nfs4/compound_decoder.h"
#include "server/nfs4/export_source.h"
#include "server/nfs4/mount_log.h"
#include "server/traffic/flow_table.h"
#include "server/traffic/ticket.h"

namespace openefs::nfs4 {

// Belongs to one connection, and is used on its thread.
class LegacyMounts {
 public:
  // All pointers outlive it. `on_mount` hears each file system that the connection reaches.
  LegacyMounts(const ExportSource* exports, const Arrival* arrival, MountLog* log,
               traffic::FlowTable* flows, rpc::ConnectionState* connection,
               std::function<void(FileSystemId)> on_mount)
      : exports_(exports),
        arrival_(arrival),
        log_(log),
        flows_(flows),
        connection_(connection),
        on_mount_(std::move(on_mount)) {}

  // If the COMPOUND looks such a name up in "/", or begins with a handle from below one, `context`
  // gets that file system's export and throttle.
  void Route(DecodedCompound* compound, CompoundContext* context);

  // As rpc::ConnectionState's.
  void End();
  bool CrowdsWaiters() const;

 private:
  struct Entry {
    uint64_t version = 0;  // of the source, when `exported` was found
    std::shared_ptr<const Export> exported;
    std::optional<traffic::Connection> traffic;
  };

  bool Enter(FileSystemId file_system, CompoundContext* context);
  std::shared_ptr<const Export> Find(FileSystemId file_system);

  const ExportSource* const exports_;
  const Arrival* const arrival_;
  MountLog* const log_;
  traffic::FlowTable* const flows_;
  rpc::ConnectionState* const connection_;
  const std::function<void(FileSystemId)> on_mount_;
  std::map<FileSystemId, Entry> entries_;  // at most one for each legacy path
};

}  // namespace openefs::nfs4
