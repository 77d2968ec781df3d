#include "control/api/cloudwatch/operand.h"

#include <algorithm>
#include <cmath>

namespace openefs::control::cloudwatch {
namespace {

constexpr size_t kSizeOfSeries = 64;

// One operand of an operation that gives one series.
struct Side {
  Side(const Operand& operand, size_t index) : scalar(operand.scalar) {
    if (operand.kind == Operand::Kind::kScalar) return;
    series = &operand.series[operand.kind == Operand::Kind::kArray ? index : 0];
  }
  double At(int64_t second, double missing) const {
    if (series == nullptr) return scalar;
    const auto point = series->points.find(second);
    return point == series->points.end() ? missing : point->second;
  }

  double scalar;
  const Series* series = nullptr;
};

Series CombineSides(double (*operation)(double, double), const Side& left, const Side& right) {
  Series result;
  for (const Series* series : {left.series, right.series}) {
    if (series == nullptr) continue;
    result.period_s = std::max(result.period_s, series->period_s);
    for (const auto& [second, unused] : series->points) {
      result.Put(second, operation(left.At(second, 0), right.At(second, 0)));
    }
  }
  return result;
}

}  // namespace

void Series::Put(int64_t second, double value) {
  if (std::isfinite(value)) points.insert(points.end(), {second, value});
}

size_t Operand::Size() const {
  size_t size = series.size() * kSizeOfSeries;
  for (const Series& one : series) size += one.points.size();
  return size;
}

double Operand::At(int64_t second, double missing) const {
  return Side(*this, 0).At(second, missing);
}

Operand Combine(double (*operation)(double, double), const Operand& left, const Operand& right) {
  const Operand& wider = left.kind >= right.kind ? left : right;
  if (wider.kind == Operand::Kind::kScalar)
    return Operand::Scalar(operation(left.scalar, right.scalar));
  Operand result{.kind = wider.kind};
  for (size_t i = 0; i < wider.series.size(); ++i) {
    result.series.push_back(CombineSides(operation, {left, i}, {right, i}));
    result.series.back().label = wider.series[i].label;
    result.series.back().name = wider.series[i].name;
  }
  return result;
}

}  // namespace openefs::control::cloudwatch
