#include "control/health/status/violation_findings.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "common/shards.h"

namespace openefs::control {
namespace {

// Metadata nodes know a file system by its number, and operators by its id.
std::string WithFileSystemId(const std::string& violation, const pb::ClusterState& state) {
  const auto& all = state.file_systems();
  const auto shard = std::ranges::find_if(all, [&](const pb::FileSystem& each) {
    return violation.starts_with(absl::StrCat("fs ", absl::Hex(each.fs_id()), ":"));
  });
  if (shard == all.end()) return violation;
  const auto whole =
      std::ranges::find(all, WholeFileSystem(shard->fs_id()), &pb::FileSystem::fs_id);
  return whole == all.end() ? violation : absl::StrCat(violation, " (", whole->name(), ")");
}

}  // namespace

std::vector<std::string> DescribeViolations(const Observation& seen) {
  std::vector<std::string> sentences;
  std::set<std::string> described;
  for (const StoppedJob& stopped : seen.stopped_jobs) {
    described.insert(stopped.violation);
    sentences.push_back(absl::StrCat("The job ", stopped.job, " has stopped for ", stopped.subject,
                                     " at a violated invariant: ", stopped.violation, "."));
  }
  for (const auto& [id, node] : seen.metadata_nodes) {
    for (const std::string& violation : node.violations()) {
      if (!described.insert(violation).second) continue;
      sentences.push_back(absl::StrCat("Metadata node ", id,
                                       " met a violated invariant in the last hour: ",
                                       WithFileSystemId(violation, seen.state), "."));
    }
  }
  return sentences;
}

std::optional<HealthFinding> ViolationFinding(const Observation& seen) {
  const std::vector<std::string> all = DescribeViolations(seen);
  if (all.empty()) return std::nullopt;
  HealthFinding finding{Health::kDegraded,
                        DataSafety::kUnknown,
                        all.front(),
                        {"openefs fsck", "keep its output and the logs for a bug report"}};
  if (all.size() > 1) absl::StrAppend(&finding.text, " This is 1 of ", all.size(), " violations.");
  if (!seen.stopped_jobs.empty())
    finding.remedy.hint += "; once the cause is gone: openefs cluster resume-jobs";
  return finding;
}

}  // namespace openefs::control
