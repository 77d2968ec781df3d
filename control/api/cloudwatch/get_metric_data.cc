#include <algorithm>
#include <optional>
#include <utility>
#include <vector>
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "control/api/cloudwatch/actions.h"
#include "control/api/cloudwatch/queries.h"
#include "control/core/resources/metadata_error.h"
#include "control/web/http/json_text.h"

namespace openefs::control::cloudwatch {
namespace {

namespace json = boost::json;

constexpr int64_t kMaxDatapoints = 100'800;  // of one page, as in CloudWatch

using Points = std::vector<std::pair<int64_t, double>>;

// Where a page begins. NextToken is "QUERY:SERIES:SECOND".
struct Position {
  size_t query = 0;
  size_t series = 0;
  int64_t after_s = 0;  // the last point of the series that was returned; 0: none was
};

std::optional<Position> ReadPosition(const efs::Input& input) {
  Position position;
  if (!input.Has("NextToken")) return position;
  const std::vector<std::string> parts = absl::StrSplit(input.Text("NextToken"), ':');
  const bool is_valid = parts.size() == 3 && absl::SimpleAtoi(parts[0], &position.query) &&
                        absl::SimpleAtoi(parts[1], &position.series) &&
                        absl::SimpleAtoi(parts[2], &position.after_s) &&
                        position.query < input.Parts("MetricDataQueries").size();
  return is_valid ? std::optional(position) : std::nullopt;
}

Points PointsAfter(const Series& series, int64_t after_s, bool ascending) {
  const auto& all = series.points;
  if (ascending) return {all.upper_bound(after_s), all.end()};
  return {std::make_reverse_iterator(after_s == 0 ? all.end() : all.lower_bound(after_s)),
          all.rend()};
}

json::object Describe(const efs::Input& query, const std::string& label, const Points& points,
                      bool is_complete) {
  json::array seconds;
  json::array values;
  for (const auto& [second, value] : points) {
    seconds.push_back(second);
    values.push_back(JsonNumber(value));
  }
  return {{"Id", query.Text("Id")},
          {"Label", label},
          {"Timestamps", std::move(seconds)},
          {"Values", std::move(values)},
          {"StatusCode", is_complete ? "Complete" : "PartialData"}};
}

size_t RoomOfPage(const efs::Input& input) {
  return input.Has("MaxDatapoints") ? std::min(input.Number("MaxDatapoints"), kMaxDatapoints)
                                    : kMaxDatapoints;
}

// Answers the queries one after the other, as far as a page has room.
class Page {
 public:
  Page(const efs::Call& call, Position position)
      : asked_(call.input.Parts("MetricDataQueries")),
        ascending_(call.input.Text("ScanBy") == "TimestampAscending"),
        queries_(call),
        position_(position),
        room_(RoomOfPage(call.input)) {}

  absl::Status Fill() {
    absl::Status status;
    for (const efs::Input& query : asked_) status.Update(queries_.Add(query));
    while (status.ok() && HasMore() && room_ > 0 && !queries_.HasWorkedEnough()) {
      status = Answer(asked_[position_.query]);
    }
    return status;
  }

  json::object TakeBody() {
    json::object body = {{"MetricDataResults", std::move(results_)}, {"Messages", json::array()}};
    if (queries_.has_left_out()) {
      body["Messages"].as_array().push_back(json::object{
          {"Code", "MaxMetricsExceeded"},
          {"Value", "A search matches more than 500 metrics; the others are left out."}});
    }
    if (HasMore())
      body["NextToken"] =
          absl::StrCat(position_.query, ":", position_.series, ":", position_.after_s);
    return body;
  }

 private:
  bool HasMore() const { return position_.query < asked_.size(); }

  absl::Status Answer(const efs::Input& query) {
    if (query.Has("ReturnData") && !query.Flag("ReturnData")) {
      position_ = {position_.query + 1};
      return absl::OkStatus();
    }
    const Value value = queries_.Find(query.Text("Id"));
    if (!value.ok()) return value.status();
    if (value->kind != Operand::Kind::kSeries && value->kind != Operand::Kind::kArray) {
      return absl::InvalidArgumentError("The query '" + query.Text("Id") +
                                        "' must give time series.");
    }
    const std::vector<Series>& all = value->series;
    while (position_.series < all.size() && room_ > 0) Append(query, all[position_.series]);
    if (position_.series >= all.size()) position_ = {position_.query + 1};
    return absl::OkStatus();
  }

  void Append(const efs::Input& query, const Series& series) {
    Points points = PointsAfter(series, position_.after_s, ascending_);
    const bool fits = points.size() <= room_;
    if (!fits) points.resize(room_);
    room_ -= points.size();
    if (fits) ++position_.series;
    position_.after_s = fits ? 0 : points.back().first;
    results_.push_back(Describe(query, series.label, points, fits));
  }

  const std::vector<efs::Input> asked_;
  const bool ascending_;
  Queries queries_;
  Position position_;
  size_t room_;  // for data points
  json::array results_;
};

}  // namespace

ApiResult GetMetricData(const efs::Call& call) {
  const std::optional<Position> position = ReadPosition(call.input);
  if (!position) return ApiError{400, "InvalidNextToken", "NextToken is not valid.", {}};
  Page page(call, *position);
  const absl::Status filled = page.Fill();
  if (filled.ok()) return efs::Reply(200, page.TakeBody());
  if (!absl::IsInvalidArgument(filled)) return ErrorOf(filled);
  return ApiError{400, "ValidationError", std::string(filled.message()), {}};
}

}  // namespace openefs::control::cloudwatch
