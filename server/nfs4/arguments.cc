#include "server/nfs4/arguments.h"

#include "common/limits.h"
#include "server/nfs4/compound_context.h"
#include "server/nfs4/export.h"

namespace openefs::nfs4 {
namespace {

// Names far longer than any file system's are still names (NFS4ERR_NAMETOOLONG); this is only where
// they stop being worth the bytes. No record is longer.
constexpr uint32_t kMaxWireNameBytes = kMaxIoBytes;

}  // namespace

nfsstat4 CheckName(std::string_view name) {
  if (name.empty()) return NFS4ERR_INVAL;
  if (name.size() > kMaxNameBytes) return NFS4ERR_NAMETOOLONG;
  if (name.find_first_of(std::string_view("/\0", 2)) != name.npos) return NFS4ERR_BADCHAR;
  if (name == "." || name == "..") return NFS4ERR_BADNAME;
  return NFS4_OK;
}

Name DecodeName(xdr::Reader& reader) {
  const std::string_view bytes = reader.Opaque(kMaxWireNameBytes);
  Name name;
  name.status = CheckName(bytes);
  if (name.status == NFS4_OK) name.bytes = bytes;
  return name;
}

void DecodeStateid(xdr::Reader& reader, pb::Stateid* stateid) {
  stateid->set_seqid(reader.U32());
  const std::string_view other = reader.FixedOpaque(NFS4_OTHER_SIZE);
  stateid->set_other(other.data(), other.size());
}

void EncodeStateid(const pb::Stateid& stateid, xdr::Writer& writer) {
  std::string other = stateid.other();
  other.resize(NFS4_OTHER_SIZE);
  writer.U32(stateid.seqid());
  writer.FixedOpaque(other);
}

void DecodeStateOwner(xdr::Reader& reader, pb::StateOwner* owner) {
  owner->set_client_id(reader.U64());
  const std::string_view bytes = reader.Opaque(NFS4_OPAQUE_LIMIT);
  owner->set_owner(bytes.data(), bytes.size());
}

void SetClient(const CompoundContext& context, pb::StateOwner* owner) {
  owner->set_client_id(context.minor_version == 0
                           ? context.exported->ClientIdFromWire(owner->client_id())
                           : context.client_id);
}

void SetSequence(const CompoundContext& context, uint32_t seqid, pb::Operation* operation,
                 uint32_t lock_seqid) {
  if (context.minor_version != 0) return;
  operation->mutable_sequence()->set_seqid(seqid);
  operation->mutable_sequence()->set_lock_seqid(lock_seqid);
}

bool DecodeExclusiveLock(xdr::Reader& reader, bool* blocks) {
  const uint32_t type = reader.U32();
  if (blocks != nullptr) *blocks = type == READW_LT || type == WRITEW_LT;
  switch (type) {
    case READ_LT:
    case READW_LT:
      return false;
    case WRITE_LT:
    case WRITEW_LT:
      return true;
    default:
      reader.Fail();
      return false;
  }
}

nfsstat4 FirstError(std::initializer_list<nfsstat4> statuses) {
  for (nfsstat4 status : statuses) {
    if (status != NFS4_OK) return status;
  }
  return NFS4_OK;
}

void EncodeChangeInfo(const CompoundContext& context, const pb::ChangeInfo& change,
                      xdr::Writer& writer) {
  const uint64_t offset = context.exported->ChangeOffset(change.deciding_gid());
  writer.Bool(!change.partial());  // atomic
  writer.U64(change.before() + offset);
  writer.U64(change.after() + offset);
}

}  // namespace openefs::nfs4
