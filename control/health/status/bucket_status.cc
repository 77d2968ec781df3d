#include "control/health/status/bucket_status.h"

#include <algorithm>
#include <atomic>
#include <boost/json/object.hpp>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "common/metrics/metrics.h"
#include "control/health/status/health_checks.h"
#include "control/health/status/phrases.h"

namespace openefs::control {
namespace {

std::string DayOf(uint64_t time_ms) {
  return absl::FormatTime("%Y-%m-%d", absl::FromUnixMillis(static_cast<int64_t>(time_ms)),
                          absl::UTCTimeZone());
}

// The first by name, so that the text stays the same.
std::string DescribeProblems(const pb::BucketUse& use) {
  const auto first =
      std::ranges::min_element(use.problems(), {}, [](const auto& each) { return each.first; });
  const size_t others = use.problems().size() - 1;
  return absl::StrCat(first->first, others == 0 ? "" : absl::StrCat(" and ", others, " more"), ": ",
                      first->second.error());
}

}  // namespace

boost::json::value DescribeBucket(const Observation& seen) {
  if (!seen.bucket.has_value()) return nullptr;
  const BucketReport& report = *seen.bucket;
  const pb::BucketRequests& requests = report.use.requests();
  const bool is_draining = seen.state.map().bucket().draining();
  return boost::json::object{{"url", report.bucket.location().url()},
                             {"endpoint", report.bucket.location().endpoint()},
                             {"usable", report.use.problems().empty()},
                             {"stored_bytes", report.StoredBytes()},
                             {"unused_bytes", report.sweep.listing().garbage().bytes()},
                             {"listed_ms", report.sweep.listing().time_ms()},
                             {"damaged_objects", report.use.damaged_size()},
                             {"archived_objects", report.use.archived_size()},
                             {"deletes_objects", report.sweep.stop() == pb::BucketSweep::NONE},
                             {"since_ms", report.use.since_ms()},
                             {"requests", boost::json::object{{"get", requests.gets()},
                                                              {"put", requests.puts()},
                                                              {"list", requests.lists()},
                                                              {"delete", requests.deletes()}}},
                             {"downloaded_bytes", requests.downloaded_bytes()},
                             {"uploaded_bytes", requests.uploaded_bytes()},
                             {"draining", is_draining},
                             {"drain_left_bytes", is_draining ? report.move.left_bytes() : 0}};
}

std::vector<std::string> DescribeBucketCosts(const Observation& seen) {
  if (!seen.bucket.has_value()) return {};
  const BucketReport& report = *seen.bucket;
  const pb::BucketRequests& requests = report.use.requests();
  std::vector<std::string> lines = {
      absl::StrCat("Bucket: ", ByteSizeText(report.StoredBytes()), " in ",
                   report.bucket.location().url(), ", of which ",
                   ByteSizeText(report.sweep.listing().garbage().bytes()), " await deletion"),
      absl::StrCat("Bucket since ", DayOf(report.use.since_ms()), ": ",
                   ByteSizeText(requests.downloaded_bytes()), " downloaded, ",
                   ByteSizeText(requests.uploaded_bytes()), " uploaded; ", requests.gets(),
                   " GET, ", requests.puts(), " PUT, ", requests.lists(), " LIST, ",
                   requests.deletes(), " DELETE")};
  if (seen.state.map().bucket().draining()) lines.push_back(DescribeDrain(report));
  return lines;
}

std::string DescribeDrain(const BucketReport& report) {
  if (report.move.membership() == 0) return "Draining the bucket: beginning";
  std::string line =
      absl::StrCat("Draining the bucket: ", ByteSizeText(report.move.left_bytes()), " left");
  if (!report.use.problems().empty()) {
    absl::StrAppend(&line, "; waiting for ", DescribeProblems(report.use));
  } else if (!report.move.pause().empty()) {
    absl::StrAppend(&line, "; waiting for ", report.move.pause());
  }
  if (!report.use.archived().empty())
    absl::StrAppend(&line, "; restore the archived objects that `openefs fsck --data` names");
  if (!report.use.damaged().empty())
    absl::StrAppend(&line, "; remove the damaged files that `openefs fsck --data` names");
  return line;
}

void ExportBucket(const Observation& seen) {
  static std::atomic<bool> has_gauges = false;
  if (seen.bucket.has_value()) has_gauges = true;
  if (!has_gauges) return;
  const BucketReport report = seen.bucket.value_or(BucketReport());
  metrics::GetGauge("openefs_bucket_stored_bytes", "Bytes of all objects of the cold classes")
      .Set(static_cast<int64_t>(report.StoredBytes()));
  metrics::GetGauge("openefs_bucket_unused_bytes", "Bytes of objects that await their deletion")
      .Set(static_cast<int64_t>(report.sweep.listing().garbage().bytes()));
  metrics::GetGauge("openefs_bucket_damaged_objects", "Objects in use that are missing or changed")
      .Set(report.use.damaged_size());
  metrics::GetGauge("openefs_bucket_problems", "Processes whose requests to the bucket fail")
      .Set(std::ssize(report.use.problems()));
}

Remedy RepairBucket() {
  return {"openefs cluster bucket set --help",
          "if the keys have changed, or to go on with a copy; otherwise repair the server or the "
          "network"};
}

void HealthChecks::CheckBucket() {
  if (!seen_.bucket.has_value()) return;
  const BucketReport& report = *seen_.bucket;
  const Remedy set_again = RepairBucket();
  if (!report.use.problems().empty()) {
    Add(Health::kDegraded, DataSafety::kUnknown,
        absl::StrCat("Requests to the bucket fail, so cold files may wait. From ",
                     DescribeProblems(report.use), "."),
        set_again);
  }
  if (!report.use.damaged().empty()) {
    Add(Health::kDegraded, DataSafety::kUnreadable,
        absl::StrCat("The bucket has lost or changed at least ",
                     Counted(static_cast<uint64_t>(report.use.damaged_size()), "object"), "."),
        {"openefs fsck --data", "it names the files; restore or remove them"});
  }
  if (!report.use.archived().empty()) {
    Add(Health::kDegraded, DataSafety::kUnreadable,
        absl::StrCat("The bucket has archived at least ",
                     Counted(static_cast<uint64_t>(report.use.archived_size()), "object"),
                     ", so readers of their files wait."),
        {"openefs fsck --data", "it names them; restore them to an online storage class"});
  }
  if (const std::string& rule = report.sweep.listing().expiry_rule(); !rule.empty()) {
    Add(Health::kDegraded, DataSafety::kAtRisk,
        absl::StrCat("In the bucket, ", rule, ", which destroys cold files."),
        {set_again.command, "remove the rule, and set the bucket again to check it"});
  }
  if (report.sweep.stop() != pb::BucketSweep::NONE) {
    const bool was_recovered = report.sweep.stop() == pb::BucketSweep::RECOVERED;
    Advise(absl::StrCat(was_recovered ? "Metadata was recovered"
                                      : "The bucket has another writer: this cluster was cloned or "
                                        "went back in time",
                        ". Unused objects in the bucket are not deleted."),
           {"openefs cluster bucket take-over",
            "once this is the state to keep, and no other copy of this cluster runs"},
           "bucket/stopped");
  }
}

}  // namespace openefs::control
