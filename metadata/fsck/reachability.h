// Finds the directories that do not hang below a root, by pointer jumping (Wyllie, 1979). Each
// round doubles the distance that a directory looks up, with two sorts and no random access. So a
// tree of depth 1,000 takes about ten rounds, each over the directories that are still undecided.
#pragma once

#include <compare>

#include "absl/functional/function_ref.h"
#include "common/ids.h"
#include "metadata/fsck/reporter.h"
#include "metadata/fsck/sorter.h"

namespace openefs::metadata {

class Reachability {
 public:
  explicit Reachability(Reporter* reporter) : reporter_(reporter), undecided_(reporter) {}

  // Once for each directory. One that is never added is a root.
  void Add(InodeId directory, InodeId parent) { undecided_.Add(directory, parent); }
  // Of a directory whose parent is missing.
  void AddLost(InodeId directory) { Add(directory, directory); }

  // In ascending order.
  void VisitLost(absl::FunctionRef<void(InodeId)> lost) &&;

 private:
  struct Edge {
    InodeId from = 0;
    InodeId to = 0;
    auto operator<=>(const Edge&) const = default;
  };
  // Directories, each with one of its ancestors.
  struct Edges {
    explicit Edges(Reporter* reporter) : up(reporter), down(reporter) {}
    void Add(InodeId directory, InodeId ancestor) {
      up.Add({directory, ancestor});
      down.Add({ancestor, directory});
    }
    Sorter<Edge> up;
    Sorter<Edge> down;
  };

  // True: some directory has turned out to be reachable.
  bool Jump();

  Reporter* const reporter_;
  Edges undecided_;
};

}  // namespace openefs::metadata
