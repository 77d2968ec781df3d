// Under which rights a session's client got its delegations. A client opens a delegated file
// without asking, so it has to give the delegation back when those rights change.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "common/mutex.h"
#include "metadata/contract/mode_classes.h"
#include "server/nfs4/export.h"

namespace openefs::nfs4 {

// Any thread. The rights of delegations that another front-end has granted are unknown.
class GrantedRights {
 public:
  // `fresh`: the session was made here.
  GrantedRights(const Export& exported, bool fresh);

  // `holds_others`: the client has earlier delegations.
  void NoteGrant(const Export& exported, bool holds_others) ABSL_LOCKS_EXCLUDED(mu_);

  // How the client came last. May be null.
  std::shared_ptr<const Arrival> arrival() const ABSL_LOCKS_EXCLUDED(mu_);

  // True: a delegation may have been granted under other rights, and the caller has to recall it.
  bool ChangeTo(const ReadRights& rights) ABSL_LOCKS_EXCLUDED(mu_);

  // Whether an answer of ACCESS that the client keeps for such a file may stem from other rights.
  // Export::ChangeOffset does not remove all of them: Linux takes a change attribute that moves
  // during a DELEGRETURN or a WRITE for its own doing.
  bool MayKeepOldAnswers(const metadata::ModeClasses& file) const ABSL_LOCKS_EXCLUDED(mu_);

 private:
  void CompareWithFirst(const ReadRights& rights) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const ReadRights first_;  // of a session from elsewhere: those of an export without restrictions

  mutable Mutex mu_;
  std::shared_ptr<const Arrival> arrival_ ABSL_GUARDED_BY(mu_);
  std::optional<ReadRights> rights_ ABSL_GUARDED_BY(mu_);  // unset: unknown, or several
  bool has_root_changed_ ABSL_GUARDED_BY(mu_) = false;
  bool have_groups_changed_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace openefs::nfs4
