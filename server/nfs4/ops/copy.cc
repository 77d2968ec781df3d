// COPY (RFC 7862 15.2): always synchronous, consecutive and stable, and perhaps short. It is
// metered by the metadata that it writes.
#include <algorithm>

#include "common/limits.h"
#include "server/nfs4/operation_table.h"
#include "server/nfs4/ops/minor_two_arguments.h"
#include "server/nfs4/services.h"
#include "server/nfs4/synchronous_operation.h"

namespace openefs::nfs4 {
namespace {

// More addresses than a server has. Copies between servers are refused anyway.
constexpr uint32_t kMaxSourceServers = 64;

// netloc4
void SkipNetworkLocation(xdr::Reader& reader) {
  const uint32_t type = reader.U32();
  if (type < NL4_NAME || type > NL4_NETADDR) reader.Fail();
  if (type == NL4_NETADDR) reader.Opaque(NFS4_OPAQUE_LIMIT);
  reader.Opaque(NFS4_OPAQUE_LIMIT);
}

class Copy final : public SynchronousOperation {
 public:
  static constexpr OperationInfo kInfo = {OP_COPY, "COPY", OperationKind::kMetadata, true,
                                          4 + 8 + 4 + NFS4_VERIFIER_SIZE + 4 + 4};

  static std::unique_ptr<Operation> Decode(xdr::Reader& reader) {
    auto operation = std::make_unique<Copy>();
    DecodeSharedRange(reader, operation->request_.mutable_range());
    reader.Bool();  // ca_consecutive
    reader.Bool();  // ca_synchronous
    const uint32_t source_servers = reader.ArrayLength(kMaxSourceServers, 8);
    for (uint32_t i = 0; i < source_servers; ++i) SkipNetworkLocation(reader);
    if (source_servers > 0) operation->argument_status_ = NFS4ERR_XDEV;
    return operation;
  }

  const OperationInfo& info() const override { return kInfo; }
  bool ChangesFiles() const override { return true; }

  void Plan(CompoundContext& context, pb::Operation* planned) override {
    request_.set_data_key(DataKeyVersion(context));
    *planned->mutable_copy_range() = request_;
  }

 protected:
  nfsstat4 Encode(CompoundContext& context, const pb::OperationResult& result,
                  xdr::Writer& reply) override {
    context.io.message_bytes += result.copy().metadata_bytes();
    reply.U32(0);  // no wr_callback_id
    // A result stored below feature version 29 may be larger. The client copies that part again.
    reply.U64(std::min(result.copy().count(), kMaxCopyBytes));
    reply.U32(FILE_SYNC4);
    reply.FixedOpaque(context.services->write_verifier());
    reply.Bool(true);  // cr_consecutive
    reply.Bool(true);  // cr_synchronous
    return NFS4_OK;
  }

 private:
  pb::CopyRange request_;
};

}  // namespace

OPENEFS_NFS_OPERATION(Copy);

}  // namespace openefs::nfs4
