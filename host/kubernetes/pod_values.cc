#include "host/kubernetes/pod_values.h"

#include <boost/json/parse.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/helm_release.h"
#include "common/log.h"
#include "common/text.h"
#include "host/kubernetes/cluster_record.h"
#include "host/kubernetes/pod_roles.h"

namespace openefs {
namespace {

constexpr int64_t kValuesPollMs = 2'000;
// Each attempt sends requests to a bucket.
constexpr int64_t kValuesRetryMs = 60'000;

}  // namespace

BackupStoreOptions S3OptionsInValue(const char* name, const boost::json::value& value,
                                    const char* credentials_file) {
  BackupStoreOptions store;
  store.endpoint = TextAt(value, "/endpoint");
  store.region = TextAt(value, "/region");
  store.addressing = TextAt(value, "/addressing");
  if (!TextAt(value, "/ca").empty())
    store.ca_file = absl::StrCat(kPodSettingsDirectory, "/", name, "-ca.pem");
  store.machine_role = TextAt(value, "/credentials") == "role";
  store.credentials_file = credentials_file;
  return store;
}

PodValues::PodValues(std::unique_ptr<KubernetesClient> api, std::string name,
                     const std::vector<ChartValue>& values, std::function<bool()> cluster_serves,
                     Remarks* remarks)
    : api_(std::move(api)), name_(std::move(name)), remarks_(remarks) {
  for (const ChartValue& value : values) attempts_.push_back({value});
  worker_.StartEvery("pod-values", kValuesPollMs,
                     [this, cluster_serves = std::move(cluster_serves)] {
                       if (cluster_serves()) Round();
                     });
}

void PodValues::Round() {
  std::string problems;
  for (Attempt& attempt : attempts_) {
    RepeatIfDue(attempt);
    if (!attempt.problem.empty())
      absl::StrAppend(&problems, attempt.value.name, ": ", attempt.problem, "\n");
  }
  const auto record_problems = [&](ClusterRecord& record) {
    record.value_problems = problems;
    return absl::OkStatus();
  };
  if (recorded_ != problems && ChangeClusterRecord(*api_, name_, record_problems).ok())
    recorded_ = problems;
}

void PodValues::RepeatIfDue(Attempt& attempt) {
  const ChartValue& value = attempt.value;
  const std::string text = ReadPodSetting(absl::StrCat(value.name, ".json"));
  std::string inputs = text;
  for (const char* file : value.key_files) inputs += ReadSmallFile(file).value_or("");
  const bool is_retry_due =
      !attempt.problem.empty() && SystemClock::Get()->MonotonicMs() >= attempt.retry_ms;
  if (attempt.inputs == inputs && !is_retry_due) return;

  boost::json::error_code none;
  const absl::Status applied = value.apply({.config = ConfigPath(kPodConfigDirectory, "control")},
                                           boost::json::parse(text, none), *remarks_);
  attempt.inputs = std::move(inputs);
  attempt.problem = ToValidUtf8(absl::StrReplaceAll(applied.message(), {{"\n", " "}}));
  attempt.retry_ms = SystemClock::Get()->MonotonicMs() + kValuesRetryMs;
  if (applied.ok()) {
    Log(LogLevel::kInfo, "cli.value_in_effect", {{"value", value.name}});
  } else {
    Log(LogLevel::kWarning, "cli.value_not_in_effect",
        {{"value", value.name}, {"why", attempt.problem}});
  }
}

}  // namespace openefs
