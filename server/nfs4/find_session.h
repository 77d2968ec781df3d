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

// Asks the metadata whether a session that is known here has ended, and then forgets it. False too
// if nobody answers.
boost::asio::awaitable<bool> HasEnded(Services& services, const std::shared_ptr<Session>& session);

// Gives the back channel of a session that was made elsewhere a slot that only this front-end uses.
// False: the metadata does not answer, or its rules are older.
boost::asio::awaitable<bool> TakeCallbackSlot(Services& services, Session& session);

// Whether requests of a session that is known here may be missing, because the client sends some
// through other front-ends: NFS4_OK, and the session is noted as shared. NFS4ERR_SEQ_MISORDERED: it
// sends all of them here. NFS4ERR_BADSESSION: it has ended. NFS4ERR_DELAY: the metadata does not
// answer.
boost::asio::awaitable<nfsstat4> MayBeAhead(Services& services, Session& session);

}  // namespace openefs::nfs4
