// What a flood weighs, and what follows from that
// (docs/decisions/0078-the-heaviest-flood-first.md).
#pragma once

#include <algorithm>
#include <cmath>

namespace openefs::metering {

// However many clients there are, a flood goes on at a rate that is of some use. In requests.
inline constexpr double kLeastFloodWindow = 1.0 / 64;

// Of a client that keeps `depth` requests of `bytes` metered bytes under way. Pauses do not change
// that, because its requests then wait instead. Many small requests fill queues far more than their
// bytes say, so they weigh more beyond what a few threads send.
inline double WeightOfFlood(double depth, double bytes) {
  constexpr double kFewRequests = 8;
  const double crowd = std::max(depth / kFewRequests, 1.0);
  return depth * bytes * crowd * std::sqrt(crowd);
}

// How many times the window of the heaviest flood a flood of `weight` may have. Floods of about one
// weight are held back alike, and a much lighter one only once the heaviest is at its least window.
inline double WindowFactor(double weight, double heaviest) {
  constexpr double kAboutAlike = 3;
  constexpr double kMostFactor = 8'192;
  const double ratio = heaviest / std::max(weight, 1.0) / kAboutAlike;
  return std::clamp(ratio * ratio, 1.0, kMostFactor);
}

}  // namespace openefs::metering
