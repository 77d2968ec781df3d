// The records of file systems that are being copied from a snapshot. The API adds one together with
// the new file system. The job copy_file_systems removes it when it makes that available or fails.
#pragma once

#include <string>

#include "control/file_systems/snapshots/catalog.h"
#include "proto/restore.pb.h"

namespace openefs::control {

inline constexpr char kRunningCopies[] = "running-copy/";
inline std::string RunningCopiesOf(const std::string& account, const std::string& source) {
  return kRunningCopies + account + "/" + source + "/";
}
inline std::string RunningCopyKey(const std::string& account, const std::string& source,
                                  const std::string& target) {
  return RunningCopiesOf(account, source) + target;
}

inline std::string CopyHolder(const std::string& target) { return "copy/" + target; }

// The hidden snapshot that is copied if the request names none. The target has one with the same
// id, which its transfer pins.
inline NewSnapshot TemporarySnapshotOfCopy(const std::string& target) {
  // A hold that a stalled process adds after the release must not stay for ever.
  constexpr uint64_t kHoldMs = uint64_t{30} * 24 * 3'600'000;
  return {.id = SnapshotIdFor(CopyHolder(target)),
          .origin = pb::EfsSnapshot::COPY,
          .hold = {CopyHolder(target), kHoldMs}};
}

}  // namespace openefs::control
