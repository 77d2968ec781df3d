#include "metadata/schema/extent_walk.h"

#include <algorithm>
#include <optional>
#include <string>

#include "common/limits.h"
#include "metadata/schema/keys.h"

namespace openefs::metadata {
namespace {

constexpr uint64_t kLongestExtentBytes = kMaxIoBytes;
// Keys that only other snapshots or the live file have. A walk ends soon after so many.
constexpr size_t kMaxInvisibleExtents = 2'048;

template <typename Cursor>
uint64_t WalkExtentRows(Cursor& rows, const pb::InodeRecord& file, uint64_t begin, uint64_t end,
                        size_t max_extents, ExtentVisitor visit) {
  uint64_t reached = begin;
  size_t invisible = 0;
  for (Extent extent; rows.Valid(); rows.Next()) {
    extent.end = DecodeU64(rows.Key().substr(kKeyPrefixBytes + sizeof(InodeId)));
    const std::optional<absl::string_view> value = rows.Value();
    if (!value.has_value()) {
      // A visible extent that ends later may begin before this key.
      reached = std::max(reached, extent.end - std::min(extent.end, kLongestExtentBytes));
      if (++invisible >= kMaxInvisibleExtents && reached - begin >= kLongestExtentBytes) {
        return reached;
      }
      continue;
    }
    if (!ParseRecord(*value, &extent.record)) CorruptRecord(rows.Key());
    extent.begin = extent.end - extent.record.length();
    if (extent.begin >= end) break;
    const bool is_dead = ExtentIsDead(file, extent.begin, extent.record);
    if (max_extents-- == 0 || (!is_dead && !visit(extent))) return std::max(begin, extent.begin);
    if (extent.end >= end) break;
    reached = extent.end;
  }
  return end;
}

}  // namespace

uint64_t WalkExtents(const FileExtents& file, uint64_t begin, uint64_t end, size_t max_extents,
                     ExtentVisitor visit) {
  if (file.record.data_bytes() == 0) return end;
  const std::string first = keys::Extent(file.fs, file.inode, begin + 1);
  const std::string last = keys::Extent(file.fs, file.inode, end + kLongestExtentBytes);
  if (file.view == nullptr) {
    return WalkExtentRows(*file.txn.Scan(first, last), file.record, begin, end, max_extents, visit);
  }
  ViewCursor rows = file.view->Walk(first, last);
  return WalkExtentRows(rows, file.record, begin, end, max_extents, visit);
}

}  // namespace openefs::metadata
