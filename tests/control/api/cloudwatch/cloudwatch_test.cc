#include "control/api/cloudwatch/cloudwatch.h"

#include <boost/json/serialize.hpp>
#include <catch2/catch.hpp>

#include "absl/strings/str_cat.h"
#include "common/metering/request_cost.h"
#include "common/metering/storage.h"
#include "control/api/cloudwatch/history.h"
#include "control/api/cloudwatch/labels.h"
#include "control/api/cloudwatch/metrics.h"
#include "control/api/protocol/protocol.h"
#include "tests/control/api/efs/efs_fixture.h"

namespace openefs::control {
namespace {

namespace json = boost::json;

constexpr int64_t kFirstSecond = 1'700'000'000 / 60 * 60;  // where a TestGroup begins
constexpr int kDayMinutes = 1'440;

struct Watched : EfsFixture {
  // Records one write, and lets so many minutes pass.
  void Write(uint64_t bytes, int64_t minutes = 1) {
    pb::Operation record;
    record.mutable_record_io()->set_reporter(1);
    record.mutable_record_io()->set_sequence(++sequence);
    pb::RecordIo::Report* report = record.mutable_record_io()->add_reports();
    report->set_fs_id(metadata::testing::kFs);
    metering::AddRequest({.written_bytes = bytes}, {}, report->mutable_io());
    REQUIRE(cluster.namespaces().Run({record}).error() == pb::FS_OK);
    cluster.namespaces().AdvanceMs(minutes * 60'000);
  }

  // The answer, or the error under "Code".
  json::object Ask(const std::string& action, const json::object& members) {
    const auto decoded = std::get<cloudwatch::Request>(
        cloudwatch::Decode({"POST",
                            "/",
                            {{"x-amz-target", kCloudWatchTarget + action}},
                            json::serialize(members),
                            ""}));
    const ApiResult result =
        cloudwatch::RunAction({services, caller, {}, {}, decoded.body}, *decoded.action);
    if (const auto* error = std::get_if<ApiError>(&result)) return {{"Code", error->code}};
    return std::get<ApiReply>(result).body->as_object();
  }

  json::object Query(const char* query, const char* name, const char* stat, int period_s = 60) {
    json::object metric = {{"Namespace", "AWS/EFS"}, {"MetricName", name}};
    metric["Dimensions"].emplace_array().push_back({{"Name", "FileSystemId"}, {"Value", id}});
    return {{"Id", query},
            {"MetricStat", {{"Metric", metric}, {"Period", period_s}, {"Stat", stat}}}};
  }

  // The values of the first query from all pages, or the code of the error.
  std::string Values(const std::vector<json::object>& queries) {
    json::object request = options;
    request["MetricDataQueries"] = json::array(queries.begin(), queries.end());
    json::array values;
    labels.clear();
    do {
      json::object page = Ask("GetMetricData", request);
      if (page.contains("Code")) return TextOf(page, "Code");
      for (const json::value& result : page.at("MetricDataResults").as_array()) {
        if (result.at("Id") != queries.front().at("Id")) continue;
        labels.push_back(TextOf(result.as_object(), "Label"));
        for (const json::value& value : result.at("Values").as_array()) values.push_back(value);
      }
      request["NextToken"] = page["NextToken"];
    } while (!request["NextToken"].is_null());
    return json::serialize(values);
  }

  std::string Math(const std::string& expression) {
    return Values({{{"Id", "e"}, {"Expression", expression}},
                   Query("w", "DataWriteIOBytes", "Sum"),
                   Query("r", "DataReadIOBytes", "Sum")});
  }

  const std::string id = CreateFileSystem("one");
  uint64_t sequence = 0;
  std::vector<std::string> labels;  // of what Values returned
  json::object options = {
      {"StartTime", kFirstSecond}, {"EndTime", 2 * kFirstSecond}, {"ScanBy", "TimestampAscending"}};
};

}  // namespace

TEST_CASE_METHOD(Watched, "CloudWatch sums requests by period, and pages in both directions") {
  for (const int bytes : {10, 30, 50, 70, 90}) Write(bytes);
  options["MaxDatapoints"] = 2;
  CHECK(Values({Query("m", "DataWriteIOBytes", "Sum", 120)}) == "[40,120,90]");
  CHECK(Values({Query("m", "DataWriteIOBytes", "Minimum", 120)}) == "[10,50,90]");
  CHECK(Values({Query("m", "DataWriteIOBytes", "Average", 120)}) == "[20,60,90]");
  options.erase("ScanBy");
  options["EndTime"] = kFirstSecond + 240;
  CHECK(Values({Query("m", "DataWriteIOBytes", "Maximum")}) == "[70,50,30,10]");
  options["NextToken"] = "1:0:0";
  CHECK(Values({Query("m", "DataWriteIOBytes", "Sum")}) == "InvalidNextToken");
}

TEST_CASE_METHOD(Watched, "CloudWatch carries levels over idle minutes, but not over an outage") {
  Write(10, 100);
  Write(10, 4);
  options["StartTime"] = kFirstSecond + 60;
  CHECK(Values({Query("m", "BurstCreditBalance", "SampleCount", 3'600)}) == "[30,5]");
  CHECK(Values({Query("m", "TotalIOBytes", "SampleCount", 3'600)}) == "[1]");
  CHECK(Values({Query("m", "PermittedThroughput", "Average", 3'600)}) == "[5368709120,5368709120]");
}

TEST_CASE("the Total of StorageBytes is the sum of its other classes, with their overhead") {
  pb::MeterMinute minute;
  *minute.mutable_usage() = metering::UsageOfObject(8 << 10, 8 << 10, 0);
  metering::AddUsage(metering::UsageOfObject(4 << 10, 0, 4 << 10), 1, minute.mutable_usage());
  double total = 0;
  double others = 0;
  for (const cloudwatch::Metric& metric : cloudwatch::AllMetrics()) {
    if (metric.name != "StorageBytes") continue;
    (metric.storage_class == "Total" ? total : others) += metric.of(minute).sum;
  }
  CHECK(total == 2 * ((2 << 10) + (128 << 10)));
  CHECK(total == others);
}

TEST_CASE_METHOD(Watched, "CloudWatch reads several days, and bounds the work of an expression") {
  for (int minute = 0; minute < 2 * kDayMinutes + 1; ++minute) Write(1);
  CHECK(Values({Query("m", "DataWriteIOBytes", "Sum", 60 * kDayMinutes)}) == "[1440,1440,1]");
  std::string endless = "w";
  for (int i = 0; i < 1'000; ++i) endless += "+1";
  CHECK(Math(endless) == "ValidationError");
}

TEST_CASE_METHOD(Watched, "CloudWatch counts a meter as work each time that it is summed") {
  for (int minute = 0; minute < 80; ++minute) Write(1);
  Draft draft(services.records, /*again=*/false);
  const efs::Input input(&options);
  const efs::Call call{services, caller, input, draft, id};
  cloudwatch::History history(call);
  const auto sum = [&] {
    REQUIRE(history.Read(&cloudwatch::AllMetrics().front(), id, 60 * kDayMinutes).ok());
    return history.rows_read();
  };
  const int64_t at_first = sum();
  CHECK(sum() == at_first + 10);
}

TEST_CASE_METHOD(Watched, "a CloudWatch label that repeats another takes no more than its room") {
  json::object query = {{"Label", "${ ${NONE}"}};
  for (int i = 0; i < 120; ++i) query["Label"].as_string() += "${LABEL}";
  Draft draft(services.records, /*again=*/false);
  const efs::Input input(&query);
  auto value = cloudwatch::Operand::Of({.label = std::string(1'024, 'x')});
  cloudwatch::Label({services, caller, input, draft, id}, input, &value);
  CHECK(value.series[0].label == "${ ${NONE}" + std::string(1'014, 'x'));
  CHECK(value.series[0].label.capacity() < 8'192);
}

TEST_CASE_METHOD(Watched, "CloudWatch's metric math") {
  Write(600);
  Write(1'200);
  CHECK(Math(" (w/10) / PERIOD( w ) ") == "[1,2]");
  CHECK(Math("1 + 2*-w - 3 - .5e1") == "[-1207,-2407]");
  CHECK(Math("r + w") == "[600,1200]");
  CHECK(Math("w / (w - 600)") == "[2]");
  CHECK(Math("SUM(METRICS())") == "[600,1200]");
  CHECK(Math("SUM( METRICS(\"r\") )") == "[]");
  CHECK(Math("AVG([w, w * 3])") == "[1200,2400]");
  CHECK(Math("MAX(w) - w + MIN([w, -w])") == "[0,-1200]");
  for (const char* wrong : {"SUM([w, 1])",
                            "SUM([w)",
                            "METRICS() + METRICS()",
                            "REPEAT",
                            "FILL(w)",
                            "FILL(w, UP)",
                            "FILL(w, 0)",
                            "NO(w)",
                            "w + 'a'",
                            "SEARCH('(', 'Sum')",
                            "SEARCH('a', 'Mean')",
                            "SEARCH('a', 'Sum', 0)",
                            "e",
                            "x",
                            "1+1",
                            "w+",
                            "(w",
                            "w)",
                            "w w",
                            "SUM(w)",
                            "w/PERIOD(1)",
                            "w*1e999",
                            " "}) {
    CAPTURE(wrong);
    CHECK(Math(wrong) == "ValidationError");
  }
  CHECK(Math(std::string(1'000, '(') + "w" + std::string(1'000, ')')) == "ValidationError");
}

TEST_CASE_METHOD(Watched, "CloudWatch's functions, on a series with a gap") {
  Write(600, 2);
  Write(1'200);
  options["EndTime"] = kFirstSecond + 240;
  options["MaxDatapoints"] = 3;
  const std::pair<const char*, const char*> kCases[] = {
      {"FILL(w, 7)", "[600,7,1200,7]"},
      {"FILL(w, REPEAT)", "[600,600,1200,1200]"},
      {"FILL(w, LINEAR)", "[600,900,1200]"},
      {"FILL(METRICS(), 0) / 600", "[1,0,2,0,0,0,0,0]"},
      {"IF(w > 600 AND w <= 1200, w)", "[1200]"},
      {"IF(w == 600 || r, r, 5)", "[0,5]"},
      {"RATE(w)", "[5]"},
      {"DIFF(w) + DIFF_TIME(w)", "[720]"},
      {"RUNNING_SUM(ABS(-w))", "[600,1800]"},
      {"w + -2^3^2", "[88,688]"},
      {"AVG(METRICS())", "[300,600]"},
      {"w / STDDEV(w) * DATAPOINT_COUNT(w)", "[4,8]"},
      {"MINUTE(r)", "[13,14,15,16]"},
      {"TIME_SERIES(METRIC_COUNT(REMOVE_EMPTY(METRICS())))", "[1,1,1,1]"},
      {"FIRST(SORT([r, w, 2 * w], MAX, DESC, 2))", "[1200,2400]"},
      {"SLICE([w, -w, w], 1, 2)", "[-600,-1200]"},
  };
  for (const auto& [expression, values] : kCases) {
    CAPTURE(expression);
    CHECK(Math(expression) == values);
  }
}

TEST_CASE_METHOD(Watched, "CloudWatch's SELECT, and labels with figures") {
  Write(600);
  Write(1'200);
  CreateFileSystem("two");  // which has the same meter here
  const std::string sum = R"(SELECT SUM(DataWriteIOBytes) FROM "AWS/EFS" )";
  const std::pair<std::string, const char*> kCases[] = {
      {sum, "[1200,2400]"},
      {sum + "WHERE FileSystemId != '" + id + "'", "[600,1200]"},
      {sum + "WHERE AWS.AccountId = CURRENT_ACCOUNT_ID() AND FileSystemId = '" + id + "'",
       "[600,1200]"},
      {R"(select max(DataWriteIOBytes) from schema("AWS/EFS", StorageClass))", "[]"},
      {sum + "LIMIT 0", "ValidationError"},
      {sum + "GROUP", "ValidationError"},
      {sum + "GROUP BY tag.team", "ValidationError"},
  };
  for (const auto& [statement, values] : kCases) {
    CAPTURE(statement);
    CHECK(Math(statement) == values);
  }
  const std::string top = sum + "GROUP BY FileSystemId ORDER BY MAX() DESC LIMIT 1";
  CHECK(Values({{{"Id", "e"}, {"Expression", top}, {"Label", "${AVG}"}}}) == "[600,1200]");
  REQUIRE(labels.size() == 1);
  CHECK(labels.begin()->starts_with("900 fs-"));
}

TEST_CASE_METHOD(Watched, "CloudWatch says that a search has found too much") {
  options["MetricDataQueries"].emplace_array().push_back(
      {{"Id", "e"}, {"Expression", "SUM(SEARCH('EFS', 'Sum'))"}});
  CHECK(Ask("GetMetricData", options).at("Messages").as_array().empty());
  for (int i = 0; i < 30; ++i) CreateFileSystem(std::to_string(i));
  CHECK(Ask("GetMetricData", options).at("Messages").at(0).at("Code") == "MaxMetricsExceeded");
}

TEST_CASE_METHOD(Watched, "CloudWatch's SEARCH") {
  Write(600);
  CreateFileSystem("two");
  const std::pair<std::string, size_t> kCases[] = {
      {"{AWS/EFS,FileSystemId}", 22},
      {"{AWS/EFS,StorageClass,FileSystemId}, StorageClass=ia", 4},
      {"{AWS/EC2,FileSystemId}", 0},
      {"metadata NOT (read OR Write)", 2},
      {"IOBytes AND " + id, 7},
      {R"("IOBytes")", 0},
      {"meta", 0},
      {R"(PercentIOLimit :aws.AccountId="LOCAL")", 2},
      {"PercentIOLimit :aws.AccountId=7", 0},
  };
  for (const auto& [term, count] : kCases) {
    CAPTURE(term);
    CHECK(Math("SEARCH('" + term + "', 'Sum')") != "ValidationError");
    CHECK(labels.size() == count);
  }
  // This is the form that Grafana sends for a variable with several values.
  CHECK(Math("SEARCH('EFS', 'tm99')") != "ValidationError");
  CHECK(Math("SEARCH('EFS', 'p-1')") == "ValidationError");
  const std::string search = R"(REMOVE_EMPTY(SEARCH('{"AWS/EFS","FileSystemId"} )"
                             R"(MetricName="DataWriteIOBytes" "FileSystemId"=("fs-1" OR ")" +
                             id + "\")', 'Sum', 60))";
  CHECK(Values(
            {{{"Id", "e"}, {"Expression", search}, {"Label", "of ${PROP('Dim.FileSystemId')}"}}}) ==
        "[600]");
  CHECK(labels == std::vector{"of " + id});
}

TEST_CASE_METHOD(Watched, "CloudWatch lists at most 500 metrics at a time") {
  for (int i = 1; i < 40; ++i) CreateFileSystem(absl::StrCat(i));
  const json::object first = Ask("ListMetrics", {});
  const json::object second = Ask("ListMetrics", {{"NextToken", first.at("NextToken")}});
  CHECK(first.at("Metrics").as_array().size() == 27 * 17);  // with room for TimeSinceLastSync
  CHECK(second.at("Metrics").as_array().size() == 13 * 17);
  CHECK_FALSE(second.contains("NextToken"));
}

TEST_CASE("the maximum of negative samples is negative") {
  cloudwatch::Samples samples;
  for (const double value : {-5, -2, -9}) samples.Add({1, value, value, value});
  CHECK(samples.Statistic("Maximum") == -2);
}

TEST_CASE_METHOD(Watched, "CloudWatch does not take a silent meter for an idle one") {
  cluster.namespaces_answer = false;
  CHECK(Math("w") == "ServiceUnavailable");
}

}  // namespace openefs::control
