#include "server/nfs4/acl_attribute.h"

#include "common/acl/aces.h"
#include "common/acl/stored.h"

namespace openefs::nfs4 {

void EncodeAclAttribute(const pb::Attributes& file, xdr::Writer& writer) {
  acl::EncodeAces(acl::ToAces(acl::AclsOf(file), file.type() == pb::DIRECTORY), writer);
}

// A name does not get NFS4ERR_BADOWNER, upon which older kernels stop sending any id as a number.
nfsstat4 DecodeAclAttribute(xdr::Reader& reader, pb::Acls* acls) {
  const acl::Aces aces = acl::DecodeAces(reader);
  // Only the metadata knows the file's type, and writing takes one right more in a directory.
  const auto of_directory = acl::FromAces(aces, /*is_directory=*/true);
  const auto of_file = acl::FromAces(aces, /*is_directory=*/false);
  if (!of_directory.ok() || !of_file.ok()) return NFS4ERR_FBIG;
  if (of_directory->loss != nullptr) return NFS4ERR_INVAL;
  *acls = acl::ToStored(of_directory->acls);
  if (of_file->acls.access != of_directory->acls.access)
    *acls->mutable_access_of_file() = acl::ToStored(of_file->acls.access);
  return NFS4_OK;
}

}  // namespace openefs::nfs4
