#include "common/calls/lane_room.h"

#include <catch2/catch.hpp>

namespace openefs::calls {
namespace {

// Returns how many such calls it has taken.
size_t FillWith(LaneRoom& room, const Footprint& call) {
  size_t taken = 0;
  for (; room.Fits(call); ++taken) room.Take(call);
  return taken;
}

TEST_CASE("lanes: flows whose calls all hang leave room for another") {
  const size_t bytes = GENERATE(size_t{100}, size_t{32} << 10);
  LaneRoom room;
  for (uint64_t flow = 1; flow <= 10; ++flow) FillWith(room, {Lane::kRequests, flow, bytes});
  CHECK(FillWith(room, {Lane::kRequests, 11, bytes}) >= 32);
}

TEST_CASE("lanes: a full lane takes nothing from the others, and room comes back") {
  LaneRoom room;
  for (uint64_t flow = 1; flow <= kMaxCallsOfLane; ++flow) room.Take({Lane::kWaits, flow, 100});
  const Footprint another = {Lane::kWaits, kMaxCallsOfLane + 1, 100};
  CHECK_FALSE(room.Fits(another));
  CHECK(FillWith(room, {Lane::kRequests, 1, 100}) == kMaxCallsInFlight);
  CHECK(FillWith(room, {Lane::kHeartbeats, 0, 100}) == kMaxCallsInFlight);
  room.GiveBack({Lane::kWaits, 1, 100});
  CHECK(FillWith(room, another) == 1);
}

}  // namespace
}  // namespace openefs::calls
