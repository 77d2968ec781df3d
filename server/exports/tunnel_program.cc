#include "server/exports/tunnel_program.h"

#include <memory>
#include <string>

#include "common/text.h"
#include "common/xdr/xdr.h"
#include "server/exports/export_table.h"

namespace openefs::nfs4 {

boost::asio::awaitable<rpc::Results> TunnelProgram::Run(rpc::Call call) {
  xdr::Writer writer;
  if (call.procedure == rpc::kTunnelHealth) {
    writer.Bool(exports_->IsInTouch());
  } else if (call.procedure == rpc::kTunnelAdmission) {
    const absl::Status admission = call.connection->Admission();
    const bool only_objects = absl::IsFailedPrecondition(admission);
    writer.U32(static_cast<uint32_t>(only_objects ? absl::StatusCode::kOk : admission.code()));
    writer.Opaque(ToValidUtf8(std::string(admission.message()), rpc::kMaxTunnelReasonBytes));
  } else {
    co_return rpc::Results{rpc::AcceptStatus::kProcedureUnavailable};
  }
  co_return rpc::Results{rpc::AcceptStatus::kSuccess,
                         std::make_shared<const BufferList>(writer.Finish())};
}

}  // namespace openefs::nfs4
