// How a file gets its access control lists: by a request, or from its directory.
#pragma once

#include <cstdint>

#include "proto/metadata.pb.h"
#include "proto/records.pb.h"

namespace openefs::metadata {

// Older replicas do not know the field, and so ignore it.
bool SetsAcls(const pb::AttributeChange& change, uint32_t rules);

// Whether the operation sets lists for which its mode cannot stand in.
bool AsksForExtendedAcls(const pb::Operation& operation);

// Whether the change sets none, or well-formed ones that a file of this type can have.
bool FitsAcls(const pb::AttributeChange& change, const pb::InodeRecord& file, uint32_t rules);

// Does nothing to a symbolic link.
void SetAcls(const pb::Acls& acls, pb::InodeRecord* file);

// acl(5): the new file gets the default ACL, limited by the mode that its creator has asked for.
// The umask then plays no part. `file` has that mode, with the umask applied.
void InheritAcls(const pb::InodeRecord& directory, const pb::AttributeChange& attributes,
                 pb::InodeRecord* file);

// An exclusive creation of NFSv4.0 has no attributes, so the mode follows in a SETATTR. That must
// not open what the default ACL closes, as a chmod would.
void AwaitFirstMode(const pb::InodeRecord& directory, const pb::AttributeChange& attributes,
                    pb::InodeRecord* file);
uint32_t LimitFirstMode(const pb::InodeRecord& file, uint32_t mode);

}  // namespace openefs::metadata
