// Under which rights a session's client got its delegations. A client opens a delegated file
// without asking, so it has to give the delegation back when those rights change.
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "common/mutex.h"
#include "server/nfs4/export.h"

namespace openefs::nfs4 {

// Any thread. The rights of delegations that another front-end has granted are unknown.
class GrantedRights {
 public:
  explicit GrantedRights(const Export& exported) : arrival_(exported.arrival) {}

  // `holds_others`: the client has earlier delegations.
  void NoteGrant(const Export& exported, bool holds_others) ABSL_LOCKS_EXCLUDED(mu_) {
    const ReadRights rights = exported.read_rights();
    MutexLock lock(mu_);
    arrival_ = exported.arrival;
    rights_ = holds_others && rights_ != rights ? std::nullopt : std::optional(rights);
  }

  // How the client came last. May be null.
  std::shared_ptr<const Arrival> arrival() const ABSL_LOCKS_EXCLUDED(mu_) {
    MutexLock lock(mu_);
    return arrival_;
  }

  // True: a delegation may have been granted under other rights, and the caller has to recall it.
  bool ChangeTo(const ReadRights& rights) ABSL_LOCKS_EXCLUDED(mu_) {
    MutexLock lock(mu_);
    return std::exchange(rights_, rights) != rights;
  }

 private:
  mutable Mutex mu_;
  std::shared_ptr<const Arrival> arrival_ ABSL_GUARDED_BY(mu_);
  std::optional<ReadRights> rights_ ABSL_GUARDED_BY(mu_);  // unset: unknown, or several
};

}  // namespace openefs::nfs4
