#include "server/probe/probe_requests.h"

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "common/join_pieces.h"
#include "common/limits.h"
#include "common/random.h"
#include "common/xdr/xdr.h"
#include "proto/nfs4.h"
#include "server/nfs4/compound.h"
#include "server/probe/probe_file.h"

namespace openefs::nfs4 {
namespace {

// The Raft entry of the first WRITE and each fragment of the second exceed a jumbo frame.
constexpr uint32_t kProbeInlineBytes = 12 << 10;
constexpr uint32_t kProbeBlobBytes = 64 << 10;
static_assert(kProbeInlineBytes <= kInlineBytes && kInlineBytes < kProbeBlobBytes);
// Garbage collection may take the blob after a minute, so a later error proves nothing.
constexpr int64_t kProbeBlobLifeMs = 30'000;

// A client of the probe's own export, which no connection can get.
class ProbeClient {
 public:
  ProbeClient(Services& front_end, std::atomic<bool>& waits_for_metadata)
      : file_(&front_end.metadata(), &waits_for_metadata),
        services_(&file_, &front_end.blobs(), &front_end.clock(), front_end.lease_ms(),
                  front_end.secrets()),
        export_(std::make_shared<const Export>(front_end.secrets(),
                                               ExportIdentity{.file_system = kPseudoFileSystem})) {}

  boost::asio::awaitable<absl::Status> Write(uint64_t offset, std::string_view bytes) {
    xdr::Writer request = Begin(OP_WRITE, offset);
    request.U32(FILE_SYNC4);
    request.Opaque(bytes);
    const absl::StatusOr<std::string> reply = co_await Send("WRITE", std::move(request));
    co_return reply.status();
  }

  // The size of `expected` is a multiple of four, so the reply ends with it.
  boost::asio::awaitable<absl::Status> ReadAndCompare(std::string_view expected) {
    xdr::Writer request = Begin(OP_READ, 0);
    request.U32(static_cast<uint32_t>(expected.size()));
    const absl::StatusOr<std::string> reply = co_await Send("READ", std::move(request));
    if (!reply.ok() || reply->ends_with(expected)) co_return reply.status();
    co_return absl::InternalError("READ returned wrong bytes");
  }

 private:
  // Encodes a COMPOUND up to the offset of its second operation.
  xdr::Writer Begin(nfs_opnum4 opcode, uint64_t offset) const {
    const FileHandleCodec::Bytes handle =
        services_.handles().Encode(export_->root, export_->handle_realm);
    xdr::Writer request;
    request.Opaque("probe");
    request.U32(0);  // minor version
    request.U32(2);  // operations
    request.U32(OP_PUTFH);
    request.Opaque({handle.data(), handle.size()});
    request.U32(opcode);
    request.FixedOpaque(std::string(4 + NFS4_OTHER_SIZE, '\0'));  // the anonymous stateid
    request.U64(offset);
    return request;
  }

  boost::asio::awaitable<absl::StatusOr<std::string>> Send(const char* name, xdr::Writer request) {
    CompoundCall call;
    call.record_bytes = request.size();
    call.arguments = Buffer::FromString(JoinPieces(request.Finish()));
    call.exported = export_;
    call.xid = ++xid_;
    call.peer = peer_;
    const CompoundAnswer answer = co_await RunCompound(services_, std::move(call));
    if (answer.reply == nullptr) co_return absl::UnavailableError("no reply");
    std::string reply = JoinPieces(*answer.reply);
    const uint32_t status = xdr::Reader(Buffer::Copy(reply.substr(0, 4))).U32();
    if (status == NFS4_OK) co_return std::move(reply);
    const std::string why = absl::StrCat(name, " returned NFS error ", status);
    if (status == NFS4ERR_DELAY) co_return absl::UnavailableError(why);
    if (status == NFS4ERR_NOSPC) co_return absl::ResourceExhaustedError(why);
    co_return absl::InternalError(why);
  }

  ProbeFile file_;
  Services services_;
  const std::shared_ptr<const Export> export_;
  // No client has this address, so the metadata caches no reply for it.
  const std::string peer_ = absl::StrCat("probe ", SystemRandom::Get()->Next64());
  uint32_t xid_ = 0;
};

}  // namespace

boost::asio::awaitable<absl::Status> RunProbeRequests(Services& front_end,
                                                      std::atomic<bool>& waits_for_metadata) {
  const auto client = std::make_unique<ProbeClient>(front_end, waits_for_metadata);
  const std::string content = SystemRandom::Get()->Bytes(kProbeInlineBytes + kProbeBlobBytes);
  const std::string_view bytes = content;
  // The small WRITE is first, so that no blob is stored while the metadata is down or full.
  absl::Status status = co_await client->Write(0, bytes.substr(0, kProbeInlineBytes));
  if (!status.ok()) co_return status;
  const int64_t stored_ms = front_end.clock().MonotonicMs();
  status = co_await client->Write(kProbeInlineBytes, bytes.substr(kProbeInlineBytes));
  if (!status.ok()) co_return status;
  status = co_await client->ReadAndCompare(bytes);
  const bool is_late = front_end.clock().MonotonicMs() - stored_ms > kProbeBlobLifeMs;
  if (!status.ok() && is_late) co_return absl::UnavailableError("the READ came too late");
  co_return status;
}

}  // namespace openefs::nfs4
