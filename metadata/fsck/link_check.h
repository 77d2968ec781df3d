// The names of one tree against its inodes: every name leads to an inode that fits it, and every
// inode has as many names as its record says.
#pragma once

#include <compare>
#include <cstdint>
#include <string>

#include "absl/functional/function_ref.h"
#include "metadata/fsck/reporter.h"
#include "metadata/fsck/sorter.h"
#include "metadata/kv/kv.h"

namespace openefs::metadata {

class LinkCheck {
 public:
  using OnProblem = absl::FunctionRef<void(InodeId inode, const std::string& text)>;

  // `has_legs`: cross-shard transactions are under way.
  LinkCheck(const KvSnapshot* tree, FileSystemId fs, bool has_legs, Reporter* reporter)
      : tree_(*tree), fs_(fs), has_legs_(has_legs), reporter_(*reporter), links_(reporter) {}

  // For each sound row of kDirentByName, in the order of their keys.
  void AddName(const pb::DirentRecord& entry);
  // After the last one.
  void Run(OnProblem problem) &&;

 private:
  // A name is known by its position among the rows, which takes less room than its text.
  struct Link {
    InodeId inode = 0;
    uint64_t position = 0;
    uint32_t generation = 0;
    int32_t type = 0;
    auto operator<=>(const Link&) const = default;
  };
  struct BadName {
    uint64_t position = 0;
    uint64_t has_inode = 0;
    auto operator<=>(const BadName&) const = default;
  };

  void TakeDanglingName(Sorter<BadName>* bad);
  void CompareCount(InodeId inode, const pb::InodeRecord& record, uint64_t names,
                    OnProblem problem) const;
  void ReportNames(Sorter<BadName>* bad, OnProblem problem);

  const KvSnapshot& tree_;
  const FileSystemId fs_;
  const bool has_legs_;
  Reporter& reporter_;
  uint64_t names_ = 0;
  Sorter<Link> links_;
};

}  // namespace openefs::metadata
