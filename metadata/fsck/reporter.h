// What the parts of a check share: the report, the pace and the memory budget.
#pragma once

#include <set>

#include "absl/strings/str_cat.h"
#include "common/ids.h"
#include "metadata/fsck/check.h"
#include "proto/records.pb.h"

namespace openefs::metadata {

class Reporter {
 public:
  explicit Reporter(const CheckOptions& options) : options_(options) {}

  // Once the check has ended, counts are incomplete and nothing is called wrong.
  template <typename... Parts>
  void Problem(const Parts&... parts) {
    if (ended_) return;
    ++report.problem_count;
    if (report.problems.size() < kMaxProblems) report.problems.push_back(absl::StrCat(parts...));
  }
  template <typename... Parts>
  void FileProblem(FileSystemId fs, InodeId inode, const Parts&... parts) {
    Problem("fs ", absl::Hex(fs), in_snapshot, " inode ", inode, ": ", parts...);
  }

  // Counts a row that was read. False: the check is to end.
  bool Row() {
    if (++report.rows % kRowsPerPace == 0) Pace();
    return !ended_;
  }
  // For long work that reads no rows.
  void Pace() {
    if (options_.pace && !options_.pace(report.rows)) ended_ = true;
  }
  // The check itself cannot go on.
  void Fail(absl::string_view why) {
    if (!ended_) report.failure = std::string(why);
    ended_ = true;
  }
  bool ended() const { return ended_; }

  const CheckOptions& options() const { return options_; }
  // What one Sorter may hold. At most six are alive: those of blobs and names, and four of
  // Reachability. One of them may be growing, and the last share is for rows and the report.
  uint64_t sorter_bytes() const { return options_.memory_bytes / 8; }

  CheckReport report;
  std::string in_snapshot;         // names the snapshot whose tree is being checked
  std::set<FileSystemId> partial;  // see CheckReport::partial_file_systems
  // Ids of clients and states may come from the counters of other groups.
  bool has_migrations = false;

 private:
  const CheckOptions& options_;
  bool ended_ = false;
};

}  // namespace openefs::metadata
