// One call that goes through a metadata node (proto/relay.proto).
#pragma once

#include <cstdint>
#include <utility>

#include "common/calls/channel.h"

namespace openefs::pb {
class RelayTarget;
}  // namespace openefs::pb

namespace openefs::calls {

// A metadata node or a data node.
using Target = std::pair<Role, NodeId>;
Target DecodeTarget(const pb::RelayTarget& target);
void EncodeTarget(Target target, pb::RelayTarget* out);

// A relay waits no longer for a target. No role has a longer timeout for these methods.
inline constexpr int64_t kMaxRelayedCallMs = 30'000;
// In one probe: more than the nodes of two zones.
inline constexpr int kMaxProbedTargets = 4'096;

// Whether relays carry this method to nodes of that role. Clients of the file system need no other.
bool MayRelay(Method method, Role to);

// As Caller::Call on a channel to `target`, with the same meaning of errors and of WasNotSent.
void CallThrough(Caller& relay, Target target, Method method, Message request, int64_t timeout_ms,
                 ReplyCallback done);

// The relay's reply for an outcome of its own call to the target.
Message WrapOutcome(absl::StatusOr<Message> outcome);

}  // namespace openefs::calls
