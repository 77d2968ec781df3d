// One-hop overlay routing around broken links.
//
//   front-end a ---x--- data node b          While a channel's link is broken, the router asks the
//          \             /                   metadata nodes which of them reach its peer, and
//          metadata node c                   sends the channel's calls through one that does.
//
// A link is broken from the loss of its connection until a full-sized probe passes (probed_link.h).
// The same peers get the same calls, so no quorum or durability rule knows about it. No relay
// reaches a dead peer, and calls to it fail as on a plain channel.
#pragma once

#include <memory>
#include <string>

#include "common/calls/channel.h"

namespace openefs::calls {

// Any thread. Its channels keep it alive.
class Router {
 public:
  virtual ~Router() = default;

  // As MakeChannel, to a metadata or data node with a known id. Every metadata node that has a
  // channel here may serve as a relay for the other channels.
  virtual std::shared_ptr<Channel> Connect(const std::string& address,
                                           const ExpectedPeer& peer) = 0;
};

std::shared_ptr<Router> MakeRouter();

}  // namespace openefs::calls
