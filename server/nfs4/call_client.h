// Makes the callbacks that wait in a session's back channel.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <memory>

#include "server/nfs4/services.h"
#include "server/nfs4/session_table.h"

namespace openefs::nfs4 {

// For whoever got true from BackChannel::Add. It calls the client until no callback is left.
boost::asio::awaitable<void> CallClient(Services& services, std::shared_ptr<Session> session);

// Queues a recall. True: the caller has to run CallClient.
[[nodiscard]] bool QueueRecall(Services& services, Session& session,
                               const pb::RecallsResult::Recall& recall);

}  // namespace openefs::nfs4
