#include "metadata/fsck/reachability.h"

#include <utility>

namespace openefs::metadata {

// An ancestor that is not undecided is reachable, and so is the directory below it.
bool Reachability::Jump() {
  Edges next(reporter_);
  Sorter<Edge>& up = undecided_.up;
  Sorter<Edge>& down = undecided_.down;
  up.Sort();
  down.Sort();
  bool has_decided = false;
  for (; !down.empty(); down.Pop()) {
    const InodeId ancestor = down.front().from;
    while (!up.empty() && up.front().from < ancestor) up.Pop();
    if (!up.empty() && up.front().from == ancestor) {
      next.Add(down.front().to, up.front().to);
    } else {
      has_decided = true;
    }
  }
  while (!up.empty()) up.Pop();  // verifies the checksums of what was used
  undecided_ = std::move(next);
  return has_decided;
}

// After a round that decides nothing, every way up stays among the undecided for ever.
void Reachability::VisitLost(absl::FunctionRef<void(InodeId)> lost) && {
  while (Jump() && !reporter_->ended()) {
  }
  Sorter<Edge>& left = undecided_.up;
  for (left.Sort(); !left.empty(); left.Pop()) lost(left.front().from);
}

}  // namespace openefs::metadata
