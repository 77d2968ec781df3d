#include "common/calls/lane_room.h"

namespace openefs::calls {

bool LaneRoom::Fits(const Footprint& call) const {
  const LaneUse& lane = lanes_.at(static_cast<size_t>(call.lane));
  const Use free = {kMaxCallsOfLane - lane.all.calls, kMaxBytesInFlight - lane.all.bytes};
  if (free.calls == 0 || call.bytes > free.bytes) return false;
  const auto found = lane.flows.find(call.flow);
  if (found == lane.flows.end()) return true;
  const Use& own = found->second;
  if (own.calls >= kMaxCallsInFlight) return false;
  return call.flow == 0 || (2 * own.calls < free.calls && 2 * own.bytes < free.bytes);
}

void LaneRoom::Take(const Footprint& call) {
  LaneUse& lane = lanes_.at(static_cast<size_t>(call.lane));
  for (Use* use : {&lane.all, &lane.flows[call.flow]}) {
    ++use->calls;
    use->bytes += call.bytes;
  }
}

void LaneRoom::GiveBack(const Footprint& call) {
  LaneUse& lane = lanes_.at(static_cast<size_t>(call.lane));
  const auto own = lane.flows.find(call.flow);
  for (Use* use : {&lane.all, &own->second}) {
    --use->calls;
    use->bytes -= call.bytes;
  }
  if (own->second.calls == 0) lane.flows.erase(own);
}

}  // namespace openefs::calls
