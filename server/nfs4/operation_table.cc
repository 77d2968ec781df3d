#include "server/nfs4/operation_table.h"

#include <array>

#include "common/check.h"

// One line per operation, by opcode: what all minor versions have, and what each has besides.
#define OPENEFS_NFS_COMMON_OPERATIONS(X) \
  X(Access)                              \
  X(Close)                               \
  X(Commit)                              \
  X(Create)                              \
  X(GetAttr)                             \
  X(GetFh)                               \
  X(Link)                                \
  X(Lock)                                \
  X(LockT)                               \
  X(LockU)                               \
  X(Lookup)                              \
  X(LookupP)                             \
  X(NVerify)                             \
  X(Open)                                \
  X(OpenDowngrade)                       \
  X(PutFh)                               \
  X(PutPubFh)                            \
  X(PutRootFh)                           \
  X(Read)                                \
  X(ReadDir)                             \
  X(ReadLink)                            \
  X(Remove)                              \
  X(Rename)                              \
  X(RestoreFh)                           \
  X(SaveFh)                              \
  X(Secinfo)                             \
  X(SetAttr)                             \
  X(Verify)                              \
  X(Write)

#define OPENEFS_NFS_MINOR_ONE_OPERATIONS(X) \
  X(BackchannelCtl)                         \
  X(BindConnToSession)                      \
  X(ExchangeId)                             \
  X(CreateSession)                          \
  X(DelegReturn)                            \
  X(DestroySession)                         \
  X(FreeStateid)                            \
  X(SecinfoNoName)                          \
  X(Sequence)                               \
  X(TestStateid)                            \
  X(DestroyClientId)                        \
  X(ReclaimComplete)

// RFC 7862 15 and RFC 8276 8.4, in addition to those of minor version 1.
#define OPENEFS_NFS_MINOR_TWO_OPERATIONS(X) \
  X(Allocate)                               \
  X(Copy)                                   \
  X(Deallocate)                             \
  X(Seek)                                   \
  X(Clone)                                  \
  X(GetXattr)                               \
  X(SetXattr)                               \
  X(ListXattrs)                             \
  X(RemoveXattr)

// RFC 7530 16.
#define OPENEFS_NFS_MINOR_ZERO_OPERATIONS(X) \
  X(OpenConfirm)                             \
  X(ReleaseLockOwner)                        \
  X(Renew)                                   \
  X(SetClientId)                             \
  X(SetClientIdConfirm)

namespace openefs::nfs4 {

#define X(Name) extern const TableEntry k##Name##Entry;
OPENEFS_NFS_COMMON_OPERATIONS(X)
OPENEFS_NFS_MINOR_ONE_OPERATIONS(X)
OPENEFS_NFS_MINOR_TWO_OPERATIONS(X)
OPENEFS_NFS_MINOR_ZERO_OPERATIONS(X)
#undef X

namespace {

constexpr uint32_t kFirstOpcode = OP_ACCESS;
// By minor version.
constexpr uint32_t kLastOpcodes[] = {OP_RELEASE_LOCKOWNER, OP_RECLAIM_COMPLETE, OP_REMOVEXATTR};
constexpr uint32_t kLastOpcode = kLastOpcodes[kMaxMinorVersion];

#define X(Name) &k##Name##Entry,
constexpr const TableEntry* kEntries[] = {OPENEFS_NFS_COMMON_OPERATIONS(
    X) OPENEFS_NFS_MINOR_ONE_OPERATIONS(X) OPENEFS_NFS_MINOR_TWO_OPERATIONS(X)};
constexpr const TableEntry* kMinorZeroEntries[] = {OPENEFS_NFS_COMMON_OPERATIONS(X)
                                                       OPENEFS_NFS_MINOR_ZERO_OPERATIONS(X)};
#undef X

using ByOpcode = std::array<const TableEntry*, kLastOpcode + 1>;

ByOpcode FoldEntries(std::span<const TableEntry* const> entries) {
  ByOpcode table{};
  for (const TableEntry* entry : entries) {
    const uint32_t opcode = entry->info->opcode;
    OPENEFS_CHECK(opcode >= kFirstOpcode && opcode <= kLastOpcode);
    OPENEFS_CHECK(table[opcode] == nullptr);
    table[opcode] = entry;
  }
  return table;
}

}  // namespace

const TableEntry* FindOperation(uint32_t opcode, uint32_t minor_version) {
  static const ByOpcode tables[] = {FoldEntries(kMinorZeroEntries), FoldEntries(kEntries)};
  if (opcode > kLastOpcodes[minor_version]) return nullptr;
  return tables[minor_version == 0 ? 0 : 1][opcode];
}

nfsstat4 UnservedStatus(uint32_t opcode, uint32_t minor_version) {
  const bool known = opcode >= kFirstOpcode && opcode <= kLastOpcodes[minor_version];
  return known ? NFS4ERR_NOTSUPP : NFS4ERR_OP_ILLEGAL;
}

}  // namespace openefs::nfs4
