#include "server/nfs4/compound_decoder.h"

#include <algorithm>

#include "common/crc64.h"
#include "common/limits.h"
#include "server/nfs4/operation_table.h"

namespace openefs::nfs4 {
namespace {

DecodedOperation Undecodable(uint32_t opcode, nfsstat4 status) { return {opcode, status, nullptr}; }

DecodedOperation DecodeOperation(xdr::Reader& reader, uint32_t minor_version) {
  const uint32_t opcode = reader.U32();
  if (!reader.ok()) return Undecodable(OP_ILLEGAL, NFS4ERR_BADXDR);
  const TableEntry* entry = FindOperation(opcode, minor_version);
  if (entry == nullptr) {
    const nfsstat4 status = UnservedStatus(opcode, minor_version);
    // RFC 8881 18.52: the result of an opcode nobody knows is that of OP_ILLEGAL.
    return Undecodable(status == NFS4ERR_OP_ILLEGAL ? uint32_t{OP_ILLEGAL} : opcode, status);
  }
  std::unique_ptr<Operation> operation = entry->decode(reader);
  const bool decoded = reader.ok() && operation != nullptr;
  return {opcode, decoded ? NFS4_OK : NFS4ERR_BADXDR, std::move(operation)};
}

}  // namespace

uint64_t DecodedCompound::Fingerprint() const {
  return Crc64(absl::string_view(rest.data(), rest.size()), Crc64(uint64_t{declared_operations}));
}

std::optional<DecodedCompound> DecodeCompound(Buffer arguments) {
  xdr::Reader reader(arguments);
  DecodedCompound compound;
  compound.tag = reader.Opaque(NFS4_OPAQUE_LIMIT);
  compound.minor_version = reader.U32();
  compound.declared_operations = reader.U32();
  if (!reader.ok()) return std::nullopt;
  if (compound.minor_version > kMaxMinorVersion) return compound;
  const size_t begin = reader.position();
  const uint32_t count = std::min(compound.declared_operations, kMaxOperations);
  compound.operations.reserve(count);
  for (uint32_t i = 0; i < count; ++i) {
    compound.operations.push_back(DecodeOperation(reader, compound.minor_version));
    if (i == 0) {
      const size_t rest_at = compound.minor_version == 0 ? begin : reader.position();
      compound.rest = arguments.Slice(rest_at, arguments.size());
    }
    if (compound.operations.back().status != NFS4_OK) break;
  }
  return compound;
}

}  // namespace openefs::nfs4
