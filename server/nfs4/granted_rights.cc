#include "server/nfs4/granted_rights.h"

#include <utility>

namespace openefs::nfs4 {

GrantedRights::GrantedRights(const Export& exported, bool fresh)
    : first_(fresh ? exported.read_rights() : ReadRights{.may_mount = true, .may_be_root = true}),
      arrival_(exported.arrival) {}

void GrantedRights::NoteGrant(const Export& exported, bool holds_others) {
  const ReadRights rights = exported.read_rights();
  MutexLock lock(mu_);
  CompareWithFirst(rights);
  arrival_ = exported.arrival;
  rights_ = holds_others && rights_ != rights ? std::nullopt : std::optional(rights);
}

std::shared_ptr<const Arrival> GrantedRights::arrival() const {
  MutexLock lock(mu_);
  return arrival_;
}

bool GrantedRights::ChangeTo(const ReadRights& rights) {
  MutexLock lock(mu_);
  CompareWithFirst(rights);
  return std::exchange(rights_, rights) != rights;
}

bool GrantedRights::MayKeepOldAnswers(const metadata::ModeClasses& file) const {
  if (file.IsPublic()) return false;
  MutexLock lock(mu_);
  return has_root_changed_ || (have_groups_changed_ && file.DecidingGid() != 0);
}

void GrantedRights::CompareWithFirst(const ReadRights& rights) {
  has_root_changed_ |= rights.may_be_root != first_.may_be_root;
  have_groups_changed_ |= rights.groups != first_.groups;
}

}  // namespace openefs::nfs4
