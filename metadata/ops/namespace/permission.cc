#include "metadata/ops/namespace/permission.h"

#include "common/acl/stored.h"
#include "metadata/rules.h"

namespace openefs::metadata {
namespace {

constexpr uint32_t kAnyExecute = 0111;
constexpr uint32_t kGroupExecute = 0010;
constexpr uint32_t kGroupClass = 0070;

uint32_t GrantedToSuperuser(const pb::InodeRecord& file) {
  const bool executes = file.type() == pb::DIRECTORY || (file.mode() & kAnyExecute) != 0;
  return kMayRead | kMayWrite | (executes ? kMayExecute : 0);
}

// acl(5). The rights of a user's groups do not add up: one of them must have all that is wanted.
// Nothing: no entry but that for others concerns the user.
std::optional<AccessVerdict> JudgeByAcl(const pb::Credentials& who, const pb::InodeRecord& file,
                                        uint32_t wanted) {
  const auto suffices = [&](uint32_t rights) {
    return (rights & file.mode() >> 3 & wanted) == wanted;
  };
  const auto user = acl::FindEntry(file.acl().users(),
                                   [&](acl::NamedEntry entry) { return entry.id == who.uid(); });
  if (user.has_value()) return AccessVerdict{suffices(user->rights)};
  std::optional<AccessVerdict> verdict;
  const auto decides = [&](acl::NamedEntry group) {
    if (InGroup(who, group.id)) verdict = {suffices(group.rights), group.id};
    return verdict.has_value() && verdict->permits;
  };
  if (!decides({file.gid(), file.acl().group()}))
    (void)acl::FindEntry(file.acl().groups(), decides);
  return verdict;
}

}  // namespace

bool OwnerOrSuperuser(const pb::Credentials& who, const pb::InodeRecord& file) {
  return IsSuperuser(who) || who.uid() == file.uid();
}

// The most specific class counts, even if another allows more.
AccessVerdict JudgeAccess(const pb::Credentials& who, const pb::InodeRecord& file,
                          uint32_t wanted) {
  const auto suffices = [wanted](uint32_t rights) { return (rights & wanted) == wanted; };
  if (IsSuperuser(who)) return {suffices(GrantedToSuperuser(file))};
  if (who.uid() == file.uid()) return {suffices(file.mode() >> 6)};
  // Linux does not look at an ACL whose mask is empty.
  if (file.has_acl() && (file.mode() & kGroupClass) != 0)
    return JudgeByAcl(who, file, wanted).value_or(AccessVerdict{suffices(file.mode())});
  if (InGroup(who, file.gid())) return {suffices(file.mode() >> 3), file.gid()};
  return {suffices(file.mode())};
}

bool MayReadData(const pb::Credentials& who, const pb::InodeRecord& file) {
  return Permits(who, file, kMayRead) || Permits(who, file, kMayExecute);
}

pb::FsError CheckMode(const pb::Credentials& who, const pb::InodeRecord& file, uint32_t wanted) {
  return Permits(who, file, wanted) ? pb::FS_OK : pb::FS_ACCESS;
}

pb::FsError CheckMayUnlink(const pb::Credentials& who, const pb::InodeRecord& directory,
                           const pb::InodeRecord& file) {
  if (CheckMode(who, directory, kMayWrite | kMayExecute) != pb::FS_OK) return pb::FS_ACCESS;
  if ((directory.mode() & kSticky) == 0) return pb::FS_OK;
  return OwnerOrSuperuser(who, directory) || who.uid() == file.uid() ? pb::FS_OK : pb::FS_PERM;
}

uint32_t ModeWithoutSetId(const pb::Credentials& who, const pb::InodeRecord& file, uint32_t rules) {
  const bool is_outsider = !IsSuperuser(who) && !InGroup(who, file.gid());
  const bool clears_setgid =
      (file.mode() & kGroupExecute) != 0 || (is_outsider && rules >= kRulesNonMemberSetGid);
  return file.mode() & ~(kSetUid | (clears_setgid ? kSetGid : 0));
}

uint32_t ModeAfterDataChange(const pb::Credentials& who, const pb::InodeRecord& file,
                             uint32_t rules) {
  return IsSuperuser(who) ? file.mode() : ModeWithoutSetId(who, file, rules);
}

}  // namespace openefs::metadata
