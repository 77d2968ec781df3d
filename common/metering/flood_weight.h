// What a flood weighs, and what follows from that
// (docs/decisions/0078-the-heaviest-flood-first.md).
#pragma once

#include <algorithm>
#include <cmath>

namespace openefs::metering {

// However many clients there are, a flood goes on at a rate that is of some use. In requests.
inline constexpr double kLeastFloodWindow = 1.0 / 64;

// The metered bytes of most requests without data. No request weighs less.
inline constexpr double kSmallRequestBytes = 4 << 10;

// Of a client that keeps `depth` requests of `bytes` metered bytes under way. Pauses do not change
// that, because its requests then wait instead. Many small requests fill queues far more than their
// bytes say, so they weigh more beyond what a few threads send.
inline double WeightOfFlood(double depth, double bytes) {
  constexpr double kFewRequests = 8;
  const double crowd = std::max(depth / kFewRequests, 1.0);
  return depth * bytes * crowd * std::sqrt(crowd);
}

// Floods of about one weight are held back alike.
inline constexpr double kAboutAlike = 3;
inline bool Outweighs(double heaviest, double weight) {
  return heaviest > kAboutAlike * std::max(weight, 1.0);
}

// How many times the window of the heaviest flood one that it outweighs may have. That holds it
// back only once the heaviest is at its least window, and the later, the lighter it is.
inline double WindowFactor(double weight, double depth, double heaviest) {
  constexpr double kMostFactor = 8'192;
  const double ratio = heaviest / std::max(weight, 1.0) / kAboutAlike;
  return std::min(std::max(ratio * ratio, 2 * depth / kLeastFloodWindow), kMostFactor);
}

}  // namespace openefs::metering
