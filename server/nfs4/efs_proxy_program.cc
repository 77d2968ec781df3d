#include "server/nfs4/efs_proxy_program.h"

#include <memory>

#include "common/random.h"
#include "common/xdr/xdr.h"

namespace openefs::nfs4 {
namespace {

// src/proxy/src/xdr/awsfile_prot.x of amazon-efs-utils.
constexpr uint32_t kBindClientToPartition = 2;
constexpr uint32_t kMaxProxyIdBytes = 16;
constexpr uint32_t kMaxIncarnationBytes = 8;
constexpr size_t kPartitionIdBytes = 64;
constexpr uint32_t kReady = 3;

// When the proxy opens how many connections more; the values that it has by itself.
constexpr int32_t kMaxConnections = 5;
constexpr int32_t kScaleUpBytesPerSecond = 300 << 20;
constexpr int32_t kScaleUpAfterSeconds = 1;
constexpr int32_t kLookBackSeconds = 1;

}  // namespace

EfsProxyProgram::EfsProxyProgram() : partition_id_(SystemRandom::Get()->Bytes(kPartitionIdBytes)) {}

boost::asio::awaitable<rpc::Results> EfsProxyProgram::Run(rpc::Call call) {
  if (call.procedure != kBindClientToPartition) {
    co_return rpc::Results{rpc::AcceptStatus::kProcedureUnavailable};
  }
  xdr::Reader reader(std::move(call.arguments));
  reader.Opaque(kMaxProxyIdBytes);
  reader.Opaque(kMaxIncarnationBytes);
  if (!reader.ok()) co_return rpc::Results{rpc::AcceptStatus::kGarbageArguments};
  call.connection->proxied = true;
  xdr::Writer writer;
  writer.U32(kReady);
  writer.FixedOpaque(partition_id_);
  writer.I32(kMaxConnections);
  writer.I32(kScaleUpBytesPerSecond);
  writer.I32(kScaleUpAfterSeconds);
  writer.I32(kLookBackSeconds);
  co_return rpc::Results{rpc::AcceptStatus::kSuccess,
                         std::make_shared<const BufferList>(writer.Finish())};
}

}  // namespace openefs::nfs4
