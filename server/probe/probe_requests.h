// The COMPOUNDs of an NFS probe: a small WRITE, a large WRITE, and a READ of both.
#pragma once

#include <atomic>
#include <boost/asio/awaitable.hpp>

#include "absl/status/status.h"
#include "server/nfs4/services.h"

namespace openefs::nfs4 {

// Runs them once, as NFSv4.0, which needs no client or session. They pass no throughput limit and
// no meter. `waits_for_metadata` tells the metadata from the data nodes, also after an error.
//   UNAVAILABLE         A client would try again.
//   RESOURCE_EXHAUSTED  NFS4ERR_NOSPC.
//   INTERNAL            Another error, or wrong bytes.
boost::asio::awaitable<absl::Status> RunProbeRequests(Services& front_end,
                                                      std::atomic<bool>& waits_for_metadata);

}  // namespace openefs::nfs4
