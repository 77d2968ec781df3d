#include "server/nfs4/compound_minor0.h"

#include <utility>

#include "common/crc64.h"
#include "common/limits.h"
#include "server/nfs4/compound_reply.h"
#include "server/nfs4/compound_runner.h"
#include "server/nfs4/export.h"
#include "server/nfs4/services.h"
#include "server/nfs4/session_table.h"
#include "server/rpc/message.h"

namespace openefs::nfs4 {
namespace {

constexpr size_t kMaxReplyBytes = rpc::kMaxRecordBytes - rpc::kReplyHeaderBytes;

}  // namespace

pb::SlotRef ReplayKeyOf(const CompoundContext& context, const DecodedCompound& compound,
                        const RequestName& name) {
  pb::SlotRef key;
  key.set_session_id(context.exported->ReplayAddressOf(name.peer));
  key.set_slot(name.xid % kReplaySlots);
  key.set_sequence_id(name.xid);
  key.set_checksum(Crc64(uint64_t{context.claimed.uid()}, compound.Fingerprint()) | 1);  // never 0
  return key;
}

boost::asio::awaitable<CompoundAnswer> RunMinorZero(CompoundContext& context,
                                                    DecodedCompound& compound) {
  context.minor_version = 0;
  context.services->sessions().NoteMinorZeroUse(context.exported->fs_id());
  context.credentials = context.exported->CredentialsFor(context.claimed);
  CompoundReply reply(compound.tag);
  // RFC 7530 13.1.3.4: more operations than the server takes, so none is done.
  const bool too_many = compound.declared_operations > kMaxOperations;
  if (too_many) compound.operations.front().status = NFS4ERR_RESOURCE;
  CompoundRunner runner(context, compound.operations, {kMaxReplyBytes, NFS4ERR_RESOURCE},
                        reply.writer());
  co_await runner.Run(0);
  // To a new request it would happen a second time; the same one finds out.
  if (runner.sequence_status() != NFS4_OK) co_return CompoundAnswer{.reply = {}, .undecided = true};
  co_return CompoundAnswer{reply.Finish(runner.status(), runner.results())};
}

}  // namespace openefs::nfs4
