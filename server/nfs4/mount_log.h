// What becomes of those who mount: in the log with the reason, as metrics, and for status.
#pragma once

#include "common/log_gate.h"
#include "server/nfs4/export_source.h"
#include "server/nfs4/refused_mounts.h"

namespace openefs::nfs4 {

// Any thread. Costs next to nothing, however many come: only some lines a second are written.
class MountLog {
 public:
  explicit MountLog(const Clock* clock)
      : allowed_(clock), refused_(clock), refused_mounts_(clock) {}

  // A connection was closed at once. `file_system` is an id; empty: the address leads to none.
  void TurnedAway(const Arrival& arrival, const std::string& file_system, const absl::Status& why);
  // What a connection has got, with its first request or because a policy has changed.
  void Decided(const Arrival& arrival, const Export& exported);
  // The key of the data that it has mounted has gone, or is back.
  void KeyChanged(const Arrival& arrival, const Export& exported);

  const RefusedMounts& refused_mounts() const { return refused_mounts_; }

 private:
  // Each has its own lines, so that a flood of one does not hide the other.
  LogGate allowed_;
  LogGate refused_;
  RefusedMounts refused_mounts_;
};

}  // namespace openefs::nfs4
