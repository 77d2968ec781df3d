// The MetricDataQueries of one request. Each is computed once, when it is first needed.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include "control/api/cloudwatch/history.h"
#include "control/api/cloudwatch/metric_math.h"

namespace openefs::control::cloudwatch {

// INVALID_ARGUMENT says what is wrong with the request.
class Queries final : public MathSource {
 public:
  explicit Queries(const efs::Call& call) : call_(call), history_(call) {}

  absl::Status Add(const efs::Input& query);

  Value Find(const std::string& id) override;
  Value Metrics(const std::string& part) override;
  Value Search(const std::string& term, const std::string& statistic, int64_t period_s) override;
  int64_t Period() const override;
  absl::StatusOr<std::vector<int64_t>> Grid(int64_t period_s) override;
  absl::Status Spend(size_t points) override;

  // Whether further queries should wait for the next page.
  bool HasWorkedEnough() const;
  // Whether a SEARCH has matched more metrics than it may give.
  bool has_left_out() const { return has_left_out_; }

 private:
  Value Compute(const efs::Input& query);
  Value ReadMetric(const efs::Input& stat);
  Value RunSelect(const std::string& text);

  const efs::Call& call_;
  History history_;
  std::map<std::string, efs::Input> queries_;
  std::vector<std::string> metric_ids_;  // of those that are no expressions
  std::map<std::string, Operand> values_;
  std::vector<const efs::Input*>
      computing_;  // expressions that wait for a value, the innermost last
  bool has_left_out_ = false;
  int64_t points_ = 0;  // that were computed or copied
};

}  // namespace openefs::control::cloudwatch
