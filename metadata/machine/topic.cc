#include "metadata/machine/topic.h"

#include <string>

#include "metadata/contract/big_endian.h"
#include "metadata/schema/keys.h"

namespace openefs::metadata {

std::bitset<kTopics> TopicsOf(const Changes& changes) {
  const std::string map = keys::ClusterMap();  // has the epoch of the whole cluster state
  const std::string revision = keys::RecordRevision();
  const std::string recalls = keys::Prefix(keys::kClusterWide, KeyTag::kRecall);
  std::bitset<kTopics> topics;
  const auto add = [&topics](Topic topic) { topics.set(static_cast<size_t>(topic)); };
  for (const ChangedRow& row : changes) {
    if (row.first == map) add(Topic::kClusterState);
    if (row.first == revision) add(Topic::kRecords);
    if (const auto subject = SubjectOf(row)) add(subject->first);
    if (row.first.starts_with(recalls)) {
      add(row.second.has_value() ? Topic::kNewRecalls : Topic::kEndedRecalls);
    }
  }
  return topics;
}

std::optional<std::pair<Topic, FileSystemId>> SubjectOf(const ChangedRow& row) {
  switch (TagOf(row.first)) {
    case KeyTag::kLockRange:
      return std::pair(Topic::kLocks, KeyReader(row.first).U64());
    case KeyTag::kLeaseHolder:
      return std::pair(Topic::kLeases, FileSystemOfLeaseRow(row.first));
    case KeyTag::kLeaseRecall:
      if (row.second.has_value()) return std::nullopt;
      return std::pair(Topic::kReturnedLeases, FileSystemOfLeaseRow(row.first));
    default:
      return std::nullopt;
  }
}

FileSystemId FileSystemOfLeaseRow(absl::string_view key) {
  return KeyReader(key.substr(kKeyPrefixBytes)).U64();
}

std::optional<Topic> PolledTopic(const pb::SegmentRequest& request) {
  if (request.wait_ms() == 0 || request.operations_size() != 1) return std::nullopt;
  switch (request.operations(0).kind_case()) {
    case pb::Operation::kGetClusterState:
      return Topic::kClusterState;
    case pb::Operation::kListRecordChanges:
      return Topic::kRecords;
    case pb::Operation::kListRecalls:
      return Topic::kNewRecalls;
    case pb::Operation::kPollLock:
      return Topic::kLocks;
    default:
      return std::nullopt;
  }
}

}  // namespace openefs::metadata
