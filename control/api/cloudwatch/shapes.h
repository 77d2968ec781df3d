// The members of requests, as the model of CloudWatch describes them.
#pragma once

#include <cstdint>
#include "control/api/protocol/shape.h"

namespace openefs::control::cloudwatch {

inline constexpr int64_t kLastSecond = 253'402'300'799;  // of the year 9999

inline constexpr char kStatistics[] = "SampleCount|Average|Sum|Minimum|Maximum";
inline constexpr char kPercentile[] = R"(p(100|[0-9]{1,2}(\.[0-9]+)?))";
inline constexpr int64_t kLongestStat = 32;
// Percentiles, and trimmed and winsorized statistics, follow the five.
inline constexpr char kStat[] = R"(SampleCount|Average|Sum|Minimum|Maximum|IQM|)"
                                R"((p|tm|wm|tc|ts)(100|[0-9]{1,2}(\.[0-9]+)?)|)"
                                R"((PR|TM|WM|TC|TS)\([0-9.%]*:[0-9.%]*\))";

inline constexpr Shape kShapes[] = {
    Text("AccountId", 1, 255),
    Structure("Dimension", "Name! Value"),
    List("Dimensions", "Dimension", 0, 30),
    {"EndTime", Kind::kTime, 0, kLastSecond},
    Text("Expression", 1, 2'048),
    Text("ExtendedStatistic", 1, 32, kPercentile, "a percentile such as p99"),
    List("ExtendedStatistics", "ExtendedStatistic", 1, 10),
    Text("Id", 1, 255, "[a-z][a-zA-Z0-9_]*", "a lowercase letter, then letters, digits and _"),
    Text("Label", 0, 1'024),
    Whole("MaxDatapoints", 1, kAny),
    Structure("Metric", "Namespace! MetricName! Dimensions"),
    List("MetricDataQueries", "MetricDataQuery", 1, 500),
    Structure("MetricDataQuery", "Id! MetricStat Expression Label ReturnData Period AccountId"),
    Text("MetricName", 1, 255),
    Structure("MetricStat", "Metric! Period! Stat! Unit"),
    Text("Name", 1, 255),
    Text("Namespace", 1, 255),
    Text("NextToken", 1, 128),
    Whole("Period", 1, kAny),
    Choice("RecentlyActive", "PT3H"),
    Flag("ReturnData"),
    Choice("ScanBy", "TimestampDescending|TimestampAscending"),
    {"StartTime", Kind::kTime, 0, kLastSecond},
    Text("Stat", 1, kLongestStat, kStat,
         "SampleCount, Average, Sum, Minimum, Maximum or one such as p99"),
    Choice("Statistic", kStatistics),
    List("Statistics", "Statistic", 1, 5),
    Text("Unit", 1, 32),
    Text("Value", 1, 1'024),
};

}  // namespace openefs::control::cloudwatch
