#include "control/repair/reconciled_nodes.h"

#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace openefs::control {
namespace {

constexpr char kReconciledNodesKey[] = "reconciled-nodes";
// With 14 hexadecimal digits each, the marks of 4,096 nodes fit in a record.
constexpr uint64_t kLossMarkMask = (uint64_t{1} << 56) - 1;

}  // namespace

uint64_t LossMark(NodeId node, const pb::DataNodeStatus& status) {
  if (status.restart_id() == 0 && status.corrupt_blocks() == 0) return 0;
  return (status.restart_id() + (status.corrupt_blocks() << 32) + node) & kLossMarkMask;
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

absl::Status RecordReconciledMarks(metadata::RecordStore& records, const LossMarks& checked,
                                   const LossMarks& current) {
  absl::StatusOr<std::set<uint64_t>> marks = ReadReconciledMarks(records);
  if (!marks.ok()) return marks.status();
  const size_t before = marks->size();
  for (const auto& [node, mark] : checked) marks->insert(mark);
  if (marks->size() == before) return absl::OkStatus();
  std::string value;
  for (const auto& [node, mark] : current) {
    if (marks->contains(mark)) absl::StrAppend(&value, absl::Hex(mark), " ");
  }
  return records.Change(metadata::RecordChange().Put(kReconciledNodesKey, value)).status();
}

}  // namespace openefs::control
