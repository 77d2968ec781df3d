// Writes a batch of records at the end of a segment, through the page cache or past it.
//
// Both ways leave the same bytes in the file. A direct write covers whole pages: it begins with
// what the segment's last page has already, and ends with zeros, which are not part of the log. The
// kernel writes back a cached page in just that way, so a torn write has the same effect in both:
// each sector is old or new, and holds the acknowledged bytes in either case.
#pragma once

#include <sys/uio.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "common/file_system.h"

namespace openefs::datastore {

// One thread at a time.
class SegmentAppender {
 public:
  // Writes `pieces` at `tail`, where the log in `file` ends. They still need a Sync. Where
  // `is_direct` cannot be honoured, the page cache is used. Errors are those of File::WriteAt.
  absl::Status Append(File& file, uint64_t tail, std::vector<iovec> pieces, bool is_direct);

  // The next Append goes to another file.
  void Reset();

 private:
  struct Unmap {
    void operator()(char* memory) const;
  };

  // What the page that holds `tail` has before it. None: that cannot be read.
  static std::optional<std::string> ReadHead(File& file, uint64_t tail);
  bool MapStage();
  absl::Status WritePages(File& file, uint64_t offset, std::span<const iovec> pieces,
                          bool is_direct);
  absl::Status WriteStage(File& file, uint64_t offset, size_t bytes, bool is_direct);

  std::unique_ptr<char, Unmap> stage_;  // aligned for the disk; mapped by the first direct write
  // The log's last, partial page, while the page cache lacks it. Without it the next write would
  // have to wait for a read.
  std::optional<std::string> head_;
  bool is_refused_ = false;  // this file takes no direct writes
};

}  // namespace openefs::datastore
