#include "server/nfs4/callback_message.h"

#include <utility>

#include "common/xdr/xdr.h"
#include "server/nfs4/arguments.h"

namespace openefs::nfs4 {
namespace {

void BeginCallback(const CallbackTurn& turn, uint32_t operation, xdr::Writer& writer) {
  writer.Opaque("");  // tag
  writer.U32(turn.minor_version);
  writer.U32(0);  // callback_ident: of NFSv4.0
  writer.U32(2);  // operations
  writer.U32(OP_CB_SEQUENCE);
  writer.FixedOpaque(turn.session_id);
  writer.U32(turn.sequence_id);
  writer.U32(turn.slot);
  writer.U32(turn.slot);  // csa_highest_slotid
  writer.Bool(false);     // csa_cachethis
  writer.U32(0);          // csa_referring_call_lists
  writer.U32(operation);
}

std::string EndCallback(xdr::Writer& writer) {
  std::string bytes;
  for (const Buffer& piece : writer.Finish()) bytes += piece.view();
  return bytes;
}

}  // namespace

std::string EncodeRecall(const CallbackTurn& turn, const pb::Stateid& stateid,
                         std::string_view handle) {
  xdr::Writer writer;
  BeginCallback(turn, OP_CB_RECALL, writer);
  EncodeStateid(stateid, writer);
  writer.Bool(false);  // truncate
  writer.Opaque(handle);
  return EndCallback(writer);
}

std::string EncodeLockNotice(const CallbackTurn& turn, const LockNotice& notice) {
  xdr::Writer writer;
  BeginCallback(turn, OP_CB_NOTIFY_LOCK, writer);
  writer.Opaque(notice.handle);
  writer.U64(notice.wire_client_id);
  writer.Opaque(notice.owner);
  return EndCallback(writer);
}

std::optional<RecallAnswer> DecodeRecallAnswer(Buffer results, uint32_t operation) {
  xdr::Reader reader(std::move(results));
  RecallAnswer answer;
  const auto status = static_cast<nfsstat4>(reader.U32());
  reader.Opaque(NFS4_OPAQUE_LIMIT);  // tag
  const uint32_t count = reader.U32();
  if (reader.ok() && count == 0 && status != NFS4_OK) return RecallAnswer{status, status};
  const bool has_sequence = reader.U32() == OP_CB_SEQUENCE;
  answer.sequence = static_cast<nfsstat4>(reader.U32());
  if (!reader.ok() || !has_sequence) return std::nullopt;
  if (answer.sequence != NFS4_OK) return answer;
  reader.FixedOpaque(NFS4_SESSIONID_SIZE);
  for (int i = 0; i < 4; ++i) reader.U32();  // sequence id, slot, highest slots
  const bool has_operation = reader.U32() == operation;
  answer.recall = static_cast<nfsstat4>(reader.U32());
  // A client that lacks the operation may name it OP_CB_ILLEGAL.
  if (!reader.ok() || (!has_operation && answer.recall != NFS4ERR_OP_ILLEGAL)) return std::nullopt;
  return answer;
}

}  // namespace openefs::nfs4
