// What a flood weighs, and what follows from that
// (docs/decisions/0044-rates-and-concurrency-limits.md).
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

// A flood that is outweighed is not held back until the window of lighter floods is so many times
// less than kLeastFloodWindow. At least 1.
inline double Respite(double weight, double heaviest) {
  constexpr double kMostRespite = 1 << 20;
  const double ratio = heaviest / std::max(weight, 1.0) / kAboutAlike;
  return std::clamp(ratio * ratio * ratio, 1.0, kMostRespite);
}

// How many times that window it may have, if it keeps `depth` requests under way.
inline double WindowFactor(double weight, double depth, double heaviest) {
  return Respite(weight, heaviest) * 2 * depth / kLeastFloodWindow;
}

}  // namespace openefs::metering
