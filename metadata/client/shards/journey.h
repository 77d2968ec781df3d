// Takes one segment from shard to shard, as their detours say, until it has ended.
#pragma once

#include "metadata/client/shards/shard_client.h"

namespace openefs::metadata {

// Results may lack what other shards have (completion.h). Errors as MetadataClient::Execute.
// `request` outlives the task.
Task<ShardClient::Response> RunJourney(ShardClient& client, const pb::SegmentRequest& request);

}  // namespace openefs::metadata
