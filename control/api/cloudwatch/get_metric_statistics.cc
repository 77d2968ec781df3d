#include <optional>
#include <utility>
#include "absl/strings/str_cat.h"
#include "control/api/cloudwatch/actions.h"
#include "control/api/cloudwatch/history.h"
#include "control/core/resources/metadata_error.h"
#include "control/web/http/json_text.h"

namespace openefs::control::cloudwatch {
namespace {

namespace json = boost::json;

constexpr int64_t kMaxDatapoints = 1'440;  // as in CloudWatch

ApiError InvalidCombination(std::string message) {
  return {400, "InvalidParameterCombination", std::move(message), {}};
}

std::optional<ApiError> CheckCombination(const efs::Input& input) {
  if (input.Has("Statistics") == input.Has("ExtendedStatistics")) {
    return InvalidCombination("Exactly one of Statistics and ExtendedStatistics is required.");
  }
  const int64_t wanted =
      (input.Number("EndTime") - input.Number("StartTime")) / input.Number("Period");
  if (wanted <= kMaxDatapoints) return std::nullopt;
  return InvalidCombination(absl::StrCat("You have requested up to ", wanted,
                                         " datapoints, which exceeds the limit of ", kMaxDatapoints,
                                         ". Increase Period, or decrease the time range."));
}

// The meter keeps no single samples, so percentiles have no data points.
json::array Describe(const efs::Input& input, const Periods& periods) {
  json::array points;
  if (periods.empty() || !input.Has("Statistics")) return points;
  const std::string unit = input.Has("Unit") ? input.Text("Unit") : FindMetric(input)->unit;
  for (const auto& [second, samples] : periods) {
    json::object point = {{"Timestamp", second}, {"Unit", unit}};
    for (const std::string& name : input.Texts("Statistics")) {
      point[name] = JsonNumber(samples.Statistic(name));
    }
    points.push_back(std::move(point));
  }
  return points;
}

}  // namespace

ApiResult GetMetricStatistics(const efs::Call& call) {
  if (auto error = CheckCombination(call.input)) return *error;
  const absl::StatusOr<Periods> periods = History(call).Read(call.input, call.input);
  const absl::Status& status = periods.status();
  if (absl::IsInvalidArgument(status)) return InvalidValue(std::string(status.message()));
  if (!status.ok()) return ErrorOf(status);
  return efs::Reply(200, {{"Label", call.input.Text("MetricName")},
                          {"Datapoints", Describe(call.input, *periods)}});
}

}  // namespace openefs::control::cloudwatch
