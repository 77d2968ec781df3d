// BIND_CONN_TO_SESSION (RFC 8881 18.34). To the fore channel connections bind themselves by
// SEQUENCE, as SP4_NONE allows; to the back channel a client binds them by this.
#include <string>

#include "server/nfs4/export.h"
#include "server/nfs4/find_session.h"
#include "server/nfs4/operation_table.h"
#include "server/nfs4/ops/mount_right.h"
#include "server/nfs4/services.h"
#include "server/nfs4/session_table.h"
#include "server/nfs4/synchronous_operation.h"

namespace openefs::nfs4 {
namespace {

class BindConnToSession final : public SynchronousOperation {
 public:
  static constexpr OperationInfo kInfo = {OP_BIND_CONN_TO_SESSION, "BIND_CONN_TO_SESSION",
                                          OperationKind::kMetadataAlone, false,
                                          NFS4_SESSIONID_SIZE + 2 * 4};

  static std::unique_ptr<Operation> Decode(xdr::Reader& reader) {
    auto operation = std::make_unique<BindConnToSession>();
    operation->session_id_ = reader.FixedOpaque(NFS4_SESSIONID_SIZE);
    operation->direction_ = reader.U32();
    reader.Bool();  // bctsa_use_conn_in_rdma_mode
    if (operation->GrantedDirection(true) == 0) reader.Fail();
    return operation;
  }

  const OperationInfo& info() const override { return kInfo; }

  void Plan(CompoundContext&, pb::Operation* planned) override {
    planned->mutable_get_session()->set_session_id(session_id_);
  }

 protected:
  nfsstat4 Check(CompoundContext& context) override {
    if (context.session != nullptr) return NFS4ERR_NOT_ONLY_OP;  // RFC 8881 18.34.3
    return CheckMountRight(context);  // a refused connection must not get another's callbacks
  }

  nfsstat4 Encode(CompoundContext& context, const pb::OperationResult& result,
                  xdr::Writer& reply) override {
    const pb::SessionInfo& session = result.session();
    const Export& exported = *context.exported;
    if (!exported.Owns(session.owner_id())) return NFS4ERR_BADSESSION;
    Services& services = *context.services;
    const auto known = services.sessions().Insert(session_id_, exported, session.client_id(),
                                                  session.fore_channel(), false);
    NoteSession(services, known, session);
    const bool calls = services.read_delegations();
    const uint32_t granted = GrantedDirection(calls);
    if (calls && granted != CDFS4_FORE) known->back->Bind(context.client);
    reply.FixedOpaque(session_id_);
    reply.U32(granted);
    reply.Bool(false);
    return NFS4_OK;
  }

 private:
  // channel_dir_from_server4 for the client's wish; 0 for a value that is none. Linux leaves it to
  // the server, and never insists; who insists is granted a back channel also where nobody calls.
  uint32_t GrantedDirection(bool calls) const {
    switch (direction_) {
      case CDFC4_FORE:
        return CDFS4_FORE;
      case CDFC4_FORE_OR_BOTH:
        return calls ? CDFS4_BOTH : CDFS4_FORE;
      case CDFC4_BACK:
        return CDFS4_BACK;
      case CDFC4_BACK_OR_BOTH:
        return CDFS4_BOTH;
      default:
        return 0;
    }
  }

  std::string session_id_;
  uint32_t direction_ = 0;
};

}  // namespace

OPENEFS_NFS_OPERATION(BindConnToSession);

}  // namespace openefs::nfs4
