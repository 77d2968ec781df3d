// Kinds of changes that a request can wait for at the leader.
#pragma once

#include <bitset>
#include <cstddef>
#include <optional>

#include "metadata/kv/kv.h"
#include "proto/metadata.pb.h"

namespace openefs::metadata {

enum class Topic { kClusterState, kRecords, kNewRecalls, kEndedRecalls, kLeases, kLocks };
inline constexpr size_t kTopics = 6;

std::bitset<kTopics> TopicsOf(const Changes& changes);

// Nothing: the request is no long poll.
std::optional<Topic> PolledTopic(const pb::SegmentRequest& request);

}  // namespace openefs::metadata
