#include "metadata/ops/namespace/acls.h"

#include "common/acl/stored.h"
#include "metadata/rules.h"

namespace openefs::metadata {
namespace {

bool IsWholeAcl(const pb::Acl& list) { return list.has_mode() && acl::IsWellFormed(list); }

const pb::Acl& AccessAclFor(const pb::InodeRecord& file, const pb::Acls& acls) {
  return file.type() != pb::DIRECTORY && acls.has_access_of_file() ? acls.access_of_file()
                                                                   : acls.access();
}

bool HasExtendedAcls(const pb::AttributeChange& change) {
  return change.acls().access().has_group() || change.acls().has_default_acl();
}

}  // namespace

bool SetsAcls(const pb::AttributeChange& change, uint32_t rules) {
  return change.has_acls() && rules >= kRulesAcls;
}

bool AsksForExtendedAcls(const pb::Operation& operation) {
  return HasExtendedAcls(operation.set_attr().change()) ||
         HasExtendedAcls(operation.create().attributes()) ||
         HasExtendedAcls(operation.open().attributes());
}

bool FitsAcls(const pb::AttributeChange& change, const pb::InodeRecord& file, uint32_t rules) {
  if (!SetsAcls(change, rules)) return true;
  const pb::Acls& acls = change.acls();
  return IsWholeAcl(AccessAclFor(file, acls)) &&
         (!acls.has_default_acl() ||
          (file.type() == pb::DIRECTORY && IsWholeAcl(acls.default_acl())));
}

void SetAcls(const pb::Acls& acls, pb::InodeRecord* file) {
  if (file->type() == pb::SYMLINK) return;
  acl::SetAccessAcl(AccessAclFor(*file, acls), file);
  if (!acls.has_default_acl()) return file->clear_default_acl();
  *file->mutable_default_acl() = acls.default_acl();
}

void InheritAcls(const pb::InodeRecord& directory, const pb::AttributeChange& attributes,
                 pb::InodeRecord* file) {
  if (!directory.has_default_acl() || file->type() == pb::SYMLINK) return;
  pb::Acl access = directory.default_acl();
  access.set_mode(access.mode() &
                  (attributes.has_unmasked_mode() ? attributes.unmasked_mode() : file->mode()));
  acl::SetAccessAcl(std::move(access), file);
  if (file->type() == pb::DIRECTORY) *file->mutable_default_acl() = directory.default_acl();
}

void AwaitFirstMode(const pb::InodeRecord& directory, const pb::AttributeChange& attributes,
                    pb::InodeRecord* file) {
  if (directory.has_default_acl() && !attributes.has_mode() && !attributes.has_acls())
    file->set_inherited_mode(directory.default_acl().mode());
}

uint32_t LimitFirstMode(const pb::InodeRecord& file, uint32_t mode) {
  return file.has_inherited_mode() ? mode & (acl::kSpecialBits | file.inherited_mode()) : mode;
}

}  // namespace openefs::metadata
