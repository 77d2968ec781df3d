// Every NFS operation this server has, by opcode. Adding one touches its own file in
// server/nfs4/ops/, which ends with OPENEFS_NFS_OPERATION(Lookup), and one line of the lists in
// operation_table.cc, one for each minor version.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string_view>

#include "server/nfs4/operation.h"

namespace openefs::nfs4 {

struct TableEntry {
  const OperationInfo* info = nullptr;
  std::unique_ptr<Operation> (*decode)(xdr::Reader&) = nullptr;
};

template <NfsOperation T>
constexpr TableEntry TableEntryOf() {
  return {&T::kInfo, &T::Decode};
}

// Defines the entry of class Name (which may be local to its file) for the list. Use it inside
// namespace openefs::nfs4.
#define OPENEFS_NFS_OPERATION(Name)       \
  extern const TableEntry k##Name##Entry; \
  constinit const TableEntry k##Name##Entry = TableEntryOf<Name>()

// Null for an opcode that is not served: see UnservedStatus. `minor_version` is 0, 1 or 2.
const TableEntry* FindOperation(uint32_t opcode, uint32_t minor_version = 1);

// NFS4ERR_NOTSUPP for an opcode of that minor version (those of 4.0 that 4.1 must not use among
// them), NFS4ERR_OP_ILLEGAL for any other.
nfsstat4 UnservedStatus(uint32_t opcode, uint32_t minor_version = 1);

}  // namespace openefs::nfs4
