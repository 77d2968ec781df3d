// Finds a session for whoever names one.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <memory>
#include <string_view>

#include "proto/nfs4.h"
#include "server/nfs4/compound_context.h"
#include "server/nfs4/session_table.h"

namespace openefs::nfs4 {

struct FoundSession {
  nfsstat4 status = NFS4_OK;
  std::shared_ptr<Session> session = nullptr;
};

// The session, from the metadata if it is not known here yet. NFS4ERR_BADSESSION: there is none, or
// it is another export's. NFS4ERR_DELAY: the metadata does not answer.
boost::asio::awaitable<FoundSession> FindSession(const CompoundContext& context,
                                                 std::string_view id);

// What the metadata says of a session that is there.
void NoteSession(Services& services, const std::shared_ptr<Session>& session,
                 const pb::SessionInfo& info);

// Has the next SEQUENCE tell the client to bind a back channel, unless it was told since it had
// one.
void AskForPathOnce(Session& session);

// Asks the metadata about a session that is known here. NFS4ERR_BADSESSION: it has ended, and is
// forgotten. NFS4ERR_DELAY: the metadata does not answer. With a `slot` it renews the lease.
boost::asio::awaitable<nfsstat4> CheckSession(Services& services,
                                              const std::shared_ptr<Session>& session,
                                              const pb::SlotRef* slot = nullptr);

// Whether a SEQUENCE that came at `asked_ns` may succeed although the metadata has not heard of it.
// The client then counts on a whole lease (RFC 8881 8.3), and the metadata waits for one and a
// half.
bool MayRenewLease(const CompoundContext& context, int64_t asked_ns);

// For a SEQUENCE that no operation behind it would do this for: renews the lease, and finds out as
// CheckSession does. Where the metadata does not answer, MayRenewLease decides.
boost::asio::awaitable<nfsstat4> RenewLease(const CompoundContext& context);

// Only the leader knows whether a session still exists, so cache leases serve it for one second
// after the leader has heard of it.
bool NeedsLeader(const Session& session, int64_t now_ns);

// For a request that a cache lease has served: renews the NFS lease in the background before that
// second is over. After any bad news, the session's own request goes to the leader in time.
void RenewAhead(const CompoundContext& context, int64_t now_ns);

// Sets context.is_in_doubt. The metadata is asked each time, because a client that is told once
// more after its reclaim gives up its locks. Errors as CheckSession.
boost::asio::awaitable<nfsstat4> CheckDoubt(CompoundContext& context);

// Gives the back channel of a session that was made elsewhere a slot that only this front-end uses.
// False: the metadata does not answer.
boost::asio::awaitable<bool> TakeCallbackSlot(Services& services, Session& session);

// Whether requests of a session that is known here may be missing, because the client sends some
// through other front-ends: NFS4_OK, and the session is noted as shared. NFS4ERR_SEQ_MISORDERED: it
// sends all of them here. NFS4ERR_BADSESSION: it has ended. NFS4ERR_DELAY: the metadata does not
// answer.
boost::asio::awaitable<nfsstat4> MayBeAhead(Services& services, Session& session);

}  // namespace openefs::nfs4
