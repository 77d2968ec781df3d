// A COMPOUND of minor version 0 (RFC 7530 15.2): no sessions, but requests that come again are
// known by what they are, and owners count theirs (docs/internals/nfs-state.md).
#pragma once

#include <boost/asio/awaitable.hpp>
#include <cstdint>
#include <string>

#include "server/nfs4/compound.h"
#include "server/nfs4/compound_context.h"
#include "server/nfs4/compound_decoder.h"

namespace openefs::nfs4 {

// What a client sends unchanged when it sends a request again, on whatever connection.
struct RequestName {
  uint32_t xid = 0;
  std::string peer;  // its address
};

// By which the metadata knows the request again.
pb::SlotRef ReplayKeyOf(const CompoundContext& context, const DecodedCompound& compound,
                        const RequestName& name);

// `compound` has at least one operation. `context` has a replay key and the claimed credentials.
boost::asio::awaitable<CompoundAnswer> RunMinorZero(CompoundContext& context,
                                                    DecodedCompound& compound);

}  // namespace openefs::nfs4
