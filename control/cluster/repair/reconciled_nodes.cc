#include "control/cluster/repair/reconciled_nodes.h"

#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace openefs::control {
namespace {

constexpr char kReconciledNodesKey[] = "reconciled-nodes";
// With 14 hexadecimal digits each, the marks of 4,096 nodes fit in a record.
constexpr uint64_t kLossMarkMask = (uint64_t{1} << 56) - 1;

uint64_t MarkOfRun(NodeId node, uint64_t restart_id, uint64_t corrupt_blocks) {
  if (restart_id == 0 && corrupt_blocks == 0) return 0;
  return (restart_id + (corrupt_blocks << 32) + node) & kLossMarkMask;
}

}  // namespace

uint64_t LossMark(NodeId node, const pb::DataNodeStatus& status) {
  return MarkOfRun(node, status.restart_id(), status.corrupt_blocks());
}

bool IsReconciled(const std::set<uint64_t>& marks, NodeId node, const pb::DataNodeStatus& status) {
  const uint64_t mark = LossMark(node, status);
  if (mark == 0 || marks.contains(mark)) return true;
  // An old image of the disk names an earlier run, whose mark has been replaced.
  const pb::CleanStop& stop = status.clean_stop();
  if (!status.has_clean_stop() || status.corrupt_blocks() != 0) return false;
  const uint64_t stopped = MarkOfRun(node, stop.restart_id(), stop.corrupt_blocks());
  return stopped != 0 ? marks.contains(stopped)
                      : marks.empty() || marks.contains(FirstRunMark(node));
}

absl::StatusOr<std::set<uint64_t>> ReadReconciledMarks(metadata::RecordStore& records) {
  const absl::StatusOr<metadata::Record> record = records.Read(kReconciledNodesKey);
  if (!record.ok()) return record.status();
  std::set<uint64_t> marks;
  for (const auto word : absl::StrSplit(record->value, ' ', absl::SkipEmpty())) {
    if (uint64_t mark = 0; absl::SimpleHexAtoi(word, &mark)) marks.insert(mark);
  }
  return marks;
}

absl::Status RecordReconciledMarks(metadata::RecordStore& records,
                                   const std::set<uint64_t>& marks) {
  std::string value;
  for (const uint64_t mark : marks) absl::StrAppend(&value, absl::Hex(mark), " ");
  return records.Change(metadata::RecordChange().Put(kReconciledNodesKey, value)).status();
}

}  // namespace openefs::control
