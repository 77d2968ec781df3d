// The metrics of the namespace AWS/EFS, and how they follow from a file system's meter. Pure.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include "absl/container/btree_map.h"
#include "proto/meter.pb.h"

namespace openefs::control::cloudwatch {

inline constexpr char kNamespace[] = "AWS/EFS";

// A level holds for so many minutes after its row. That is twice the time between two samples.
inline constexpr int64_t kCarryMinutes = 30;

struct Samples {
  double count = 0;
  double sum = 0;
  double min = 0;
  double max = 0;

  void Add(const Samples& more);
  // `name` is one of CloudWatch's five, such as "Average". There must be a sample.
  double Statistic(const std::string& name) const;
};

struct Metric {
  std::string name;
  std::string unit;
  Samples (*of)(const pb::MeterMinute& minute);
  std::string storage_class = {};  // the dimension beside FileSystemId; empty: there is none
};
std::span<const Metric> AllMetrics();

// The minutes [from, to), counted from 1970.
struct MinuteRange {
  int64_t from = 0;
  int64_t to = 0;
};

// The periods that have samples, by their first second.
using Periods = absl::btree_map<int64_t, Samples>;
// The first period begins with `range`. `meter` has the rows from kCarryMinutes before that.
Periods Aggregate(const pb::MeterResult& meter, const Metric& metric, MinuteRange range,
                  int64_t period_s);

}  // namespace openefs::control::cloudwatch
