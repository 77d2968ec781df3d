// Read-ahead for rows that are looked up in the order of their numbers, as inodes are by a listing,
// a restore, the life cycle and the count of a quota. One scan of the engine then replaces many
// look-ups, also of rows that do not exist, and such a pass pushes little out of the row cache.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "common/mutex.h"
#include "metadata/kv/kv.h"

namespace openefs::metadata {

// For one snapshot of an engine. A key's number is its last eight bytes. Any thread; no lock is
// held while the engine is read.
class ReadAhead {
 public:
  // Unset: nothing is known of the key. Otherwise as KvSnapshot::Get.
  std::optional<bool> Find(absl::string_view key, std::string* value);
  // The key had to be looked up in `stored`. If it continues a run, the next rows are read too.
  void NoteLookUp(const KvSnapshot& stored, absl::string_view key);

 private:
  // All rows in [begin, end), in order.
  struct Window {
    std::string begin;
    std::string end;
    std::vector<std::pair<std::string, std::string>> rows;
  };
  // Look-ups of keys that differ only in their numbers, each a little beyond the last.
  struct Run {
    std::string stem;
    uint64_t last = 0;
    uint64_t length = 0;
    Window ahead;
  };

  static Window Read(const KvSnapshot& stored, std::string begin, std::string end);

  std::atomic<uint64_t> look_ups_ = 0;
  std::atomic<bool> has_read_ = false;

  Mutex mu_;
  std::map<uint8_t, Run> runs_ ABSL_GUARDED_BY(mu_);  // by the tag of their keys
};

}  // namespace openefs::metadata
