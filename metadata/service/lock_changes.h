// When the locks of each file last changed, so that a change wakes only the polls for that file.
// Files share places by a hash, so a poll may also wake for another file. Only front-ends of
// release 0.3.0 have the leader hold such polls; later ones watch the journal (lock_journal.h).
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "metadata/kv/kv.h"
#include "proto/common.pb.h"

namespace openefs::metadata {

// Any thread.
class LockChanges {
 public:
  // The entries from `index` on make these changes.
  void Note(const Changes& changes, uint64_t index);
  // Any lock may have changed up to `index`.
  void Reset(uint64_t index);

  // A state that has been read at this log index or later has the file's present locks.
  const std::atomic<uint64_t>& IndexOf(const pb::FileRef& file) const;

 private:
  static constexpr size_t kPlaces = 512;  // 4 KiB for each group

  std::array<std::atomic<uint64_t>, kPlaces> indices_{};
};

}  // namespace openefs::metadata
