// Kinds of changes that a request can wait for at the leader.
#pragma once

#include <bitset>
#include <cstddef>
#include <optional>
#include <utility>

#include "common/ids.h"
#include "metadata/kv/kv.h"
#include "proto/metadata.pb.h"

namespace openefs::metadata {

enum class Topic {
  kClusterState,
  kRecords,
  kNewRecalls,
  kEndedRecalls,
  kLeases,
  kReturnedLeases,
  kLocks
};
inline constexpr size_t kTopics = 7;

std::bitset<kTopics> TopicsOf(const Changes& changes);

// The topic that the row changes within one file system, and that file system.
std::optional<std::pair<Topic, FileSystemId>> SubjectOf(const ChangedRow& row);
// Of the row of a lease's holder or recall.
FileSystemId FileSystemOfLeaseRow(absl::string_view key);

// Nothing: the request is no long poll.
std::optional<Topic> PolledTopic(const pb::SegmentRequest& request);

}  // namespace openefs::metadata
