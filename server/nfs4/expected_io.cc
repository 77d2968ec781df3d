#include "server/nfs4/expected_io.h"

#include <algorithm>

#include "common/limits.h"
#include "server/rpc/message.h"

namespace openefs::nfs4 {

std::optional<metering::RequestIo> ExpectedIo(std::span<const DecodedOperation> operations,
                                              metering::RequestIo io) {
  bool names_file = false;
  uint64_t listed_bytes = 0;
  for (const auto& [opcode, status, operation] : operations) {
    if (status != NFS4_OK) break;
    names_file |= opcode == OP_PUTFH || opcode == OP_PUTROOTFH || opcode == OP_PUTPUBFH;
    if (operation->ChangesFiles()) ++io.changes;
    if (opcode == OP_READ) io.read_bytes += operation->ReplyBytes();
    if (opcode == OP_READDIR) listed_bytes += operation->ReplyBytes();
    if (opcode == OP_WRITE) io.written_bytes = io.message_bytes;
  }
  io.read_bytes = std::min<uint64_t>(io.read_bytes, rpc::kMaxRecordBytes);
  io.message_bytes = std::max(io.message_bytes, std::min<uint64_t>(listed_bytes, kMaxIoBytes));
  return names_file ? std::optional(io) : std::nullopt;
}

size_t MostReplyBytes(std::span<const DecodedOperation> operations) {
  size_t bytes = 0;
  for (const auto& [opcode, status, operation] : operations) {
    if (status != NFS4_OK) break;
    bytes += operation->ReplyBytes();
  }
  return bytes;
}

}  // namespace openefs::nfs4
