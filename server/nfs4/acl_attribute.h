// The attribute `acl` (RFC 8881 6.2.1), as a view of the POSIX ACLs that the metadata keeps.
#pragma once

#include "common/xdr/xdr.h"
#include "proto/metadata.pb.h"
#include "proto/nfs4.h"

namespace openefs::nfs4 {

void EncodeAclAttribute(const pb::Attributes& file, xdr::Writer& writer);

// NFS4ERR_INVAL: it has an entry that would allow more here than it says, or has a name.
// NFS4ERR_FBIG: it names too many users and groups.
nfsstat4 DecodeAclAttribute(xdr::Reader& reader, pb::Acls* acls);

}  // namespace openefs::nfs4
