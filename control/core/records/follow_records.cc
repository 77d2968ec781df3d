#include "control/core/records/follow_records.h"

#include <utility>
#include <vector>
#include "metadata/client/each_record.h"

namespace openefs::control {
namespace {

// Further changes wait for the next call.
constexpr int kMaxPages = 64;

using Note = absl::FunctionRef<void(const metadata::Record&)>;

absl::Status ReadAll(metadata::RecordStore& records, const std::string& prefix, Note note) {
  return metadata::ForEachRecord(records, prefix, [&](const metadata::Record& record) {
    note(record);
    return absl::OkStatus();
  });
}

absl::Status ReadSome(metadata::RecordStore& records, const std::string& prefix,
                      std::vector<std::string> keys, Note note) {
  std::erase_if(keys, [&](const std::string& key) { return !key.starts_with(prefix); });
  if (keys.empty()) return absl::OkStatus();
  const auto changed = records.Read(keys);
  if (!changed.ok()) return changed.status();
  for (const metadata::Record& record : *changed) note(record);
  return absl::OkStatus();
}

}  // namespace

absl::Status FollowRecords(metadata::RecordStore& records, const std::string& prefix,
                           uint64_t* revision, absl::FunctionRef<void()> forget_all, Note note) {
  for (int page = 0; page < kMaxPages; ++page) {
    const auto changes = records.ChangesSince(*revision);
    if (!changes.ok()) return changes.status();
    if (changes->unknown) forget_all();
    const absl::Status read = changes->unknown ? ReadAll(records, prefix, note)
                                               : ReadSome(records, prefix, changes->keys, note);
    if (!read.ok()) return read;
    *revision = changes->revision;
    if (changes->keys.empty()) break;
  }
  return absl::OkStatus();
}

}  // namespace openefs::control
