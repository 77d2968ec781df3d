// How a segment gets to the group of its file system.
#pragma once

#include <memory>
#include "metadata/client/metadata_client.h"

namespace openefs::metadata {

// Addresses a segment to whichever group has the file system. The first group answers for one that
// does not exist.
inline void RouteToFileSystem(FileSystemId fs_id, pb::SegmentRequest* request) {
  request->set_fs_id(fs_id);
  request->set_group(kFirstNamespaceGroup);
}

// The shard in which a segment begins: that of its first handle or stateid. A file system that is
// not sharded is its only shard.
FileSystemId FirstShardOf(FileSystemId fs_id, const pb::SegmentRequest& request);

// Whether such a segment has to go to another group, now or in a moment.
inline bool HasMoved(const pb::SegmentRequest& request, const pb::SegmentResponse& response) {
  return request.fs_id() != 0 && !response.results().empty() &&
         response.results(0).error() == pb::FS_MOVED;
}

// Fills in the groups of such segments. It learns them from every cluster state that passes through
// it, and asks for a new state when a file system is not known or has moved.
std::unique_ptr<GrowingMetadataClient> WithRouting(std::unique_ptr<GrowingMetadataClient> client);

}  // namespace openefs::metadata
