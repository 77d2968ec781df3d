#include "metadata/mirror/log_follower.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/file_system.h"
#include "common/return_if_error.h"

namespace openefs::metadata {
namespace {

constexpr size_t kFollowedBytesPerWrite = size_t{8} << 20;
// The data node needs these to compact.
constexpr uint64_t kLeftToDataNodeBytes = uint64_t{128} << 20;

}  // namespace

// A term is known only for the end of a copy that an earlier process wrote.
absl::Status LogFollower::CheckHistory(const replication::GroupStatus& group,
                                       const LogPosition& end) const {
  bool is_lost = group.last_index < end.index;
  if (!is_lost && end.term != 0) {
    const auto own = node_.LogEntries(group.group, end.index, 1, 0);
    is_lost = own.ok() && !own->empty() && own->front().term != end.term;
  }
  if (!is_lost) return absl::OkStatus();
  return absl::AbortedError(absl::StrCat("the mirror has entry ", end.index, " of group ",
                                         group.group, ", which this node has lost"));
}

absl::StatusOr<bool> LogFollower::Advance(const std::vector<GroupId>& groups) {
  replication::EntriesByGroup news;
  size_t bytes = 0;
  bool has_all = true;
  for (const GroupId id : groups) {
    const replication::GroupStatus group = node_.Status(id);
    LogPosition& end = ends_[id];
    OPENEFS_RETURN_IF_ERROR(CheckHistory(group, end));
    end.term = 0;
    if (group.applied_index <= end.index) continue;
    const uint64_t lacking = group.applied_index - end.index;
    auto read = node_.LogEntries(id, end.index + 1, lacking,
                                 kFollowedBytesPerWrite - std::min(bytes, kFollowedBytesPerWrite));
    if (!read.ok()) return absl::OutOfRangeError(read.status().message());
    has_all &= read->size() == lacking;
    for (const replication::raft::Entry& entry : *read) bytes += entry.bytes();
    if (!read->empty()) news[id] = *std::move(read);
  }
  if (news.empty()) return has_all;
  if (PosixFileSystem()->FreeBytes(copy_).value_or(UINT64_MAX) < kLeftToDataNodeBytes)
    return absl::ResourceExhaustedError("its disk is full");
  OPENEFS_RETURN_IF_ERROR(archive_.Append(news));
  for (const auto& [id, entries] : news) ends_[id].index = entries.back().index;
  return has_all;
}

}  // namespace openefs::metadata
