// The values of CloudWatch's metric math, and where an expression gets them from.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>
#include "absl/container/btree_map.h"
#include "absl/status/statusor.h"

namespace openefs::control::cloudwatch {

struct Series {
  absl::btree_map<int64_t, double> points = {};  // by second
  int64_t period_s = 0;
  std::string label = {};
  // The metric that it was made from, for labels.
  struct Name {
    std::string metric;
    std::string file_system;
    std::string storage_class;
    std::string statistic;
  };
  Name name = {};

  // A value that is not finite, as after a division by 0, gives no point.
  void Put(int64_t second, double value);
};

struct Operand {
  enum class Kind { kScalar, kSeries, kArray, kText };

  static Operand Scalar(double value) { return {.kind = Kind::kScalar, .scalar = value}; }
  static Operand Of(Series series) {
    return {.kind = Kind::kSeries, .series = {std::move(series)}};
  }
  static Operand Array(std::vector<Series> all) {
    return {.kind = Kind::kArray, .series = std::move(all)};
  }

  // Counts the points, and more for each series, because labels take memory too.
  size_t Size() const;
  // The value of a scalar or a single series; `missing` where the series has no point.
  double At(int64_t second, double missing) const;

  Kind kind = Kind::kScalar;
  double scalar = 0;
  std::vector<Series> series = {};
  std::string text = {};  // a quoted string, or a word such as REPEAT
};

using Value = absl::StatusOr<Operand>;

// Applies `operation` point by point. As in CloudWatch, a point that one of two series lacks counts
// as 0. Neither operand is a text, and at most one is an array.
Operand Combine(double (*operation)(double, double), const Operand& left, const Operand& right);

// The request that an expression is part of. Its calls block. INVALID_ARGUMENT says what is wrong.
class MathSource {
 public:
  virtual ~MathSource() = default;
  virtual Value Find(const std::string& id) = 0;
  // The queries that are no expressions and have `part` in their ids.
  virtual Value Metrics(const std::string& part) = 0;
  virtual Value Search(const std::string& term, const std::string& statistic, int64_t period_s) = 0;
  // The period of the query, in seconds.
  virtual int64_t Period() const = 0;
  // The first second of each such period in the request's range.
  virtual absl::StatusOr<std::vector<int64_t>> Grid(int64_t period_s) = 0;
  // Is asked before so many points are computed.
  virtual absl::Status Spend(size_t points) = 0;
};

}  // namespace openefs::control::cloudwatch
