// One copy in the directory of a mirror. It is laid out like the node's own directory:
//
//   copy-N/STORE, node-key, log/STORE, log/IDENTITY   as the node has them
//   copy-N/group-G/                                   each store, as of when the copy was made
//   copy-N/log/*.log                                  the committed entries since, as a LogArchive
//   copy-N/COMPLETE                                   written last: each store's applied index
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "metadata/mirror/node_files.h"

namespace openefs::metadata {

struct LogPosition {
  uint64_t index = 0;
  uint64_t term = 0;  // 0: it is not known
};
using LogPositions = std::map<GroupId, LogPosition>;

// The newest complete copy that belongs to this node. NOT_FOUND: there is none.
absl::StatusOr<std::string> FindMirrorCopy(const NodeFiles& node);
bool IsCompleteCopy(const std::string& copy);
// Of two mirrors of one node, the one that was abandoned has the lower number. 0: it has no copy.
uint64_t IndexOfNewestCopy(const std::string& mirror_directory);
// Whether the copy's store of the group is intact and has applied more than `index`.
bool HasStoreBeyond(const std::string& copy, GroupId group, uint64_t index,
                    const NodeKeyPtr& node_key);

// Creates a copy with only the node's identity, and returns its directory. The mirror's directory
// is created only inside a data node's, so never on the disk below a missing mount.
absl::StatusOr<std::string> BeginMirrorCopy(const NodeFiles& node);
absl::Status CompleteMirrorCopy(const std::string& copy, const LogPositions& stores);
// All but `kept`, which may be empty. With `keeps_complete`, only those that were never completed.
absl::Status RemoveMirrorCopies(const NodeFiles& node, const std::string& kept,
                                bool keeps_complete);

absl::Status CheckIdentityFiles(const NodeFiles& node, const std::string& copy);
// Reads all of its stores. DATA_LOSS: they are damaged, or not what COMPLETE says.
absl::Status VerifyMirrorStores(const std::string& copy, const NodeKeyPtr& node_key);
// How far its log continues each store without a gap. Reads all of the log.
absl::StatusOr<LogPositions> FindEndsOfCopy(const std::string& copy, const NodeKeyPtr& node_key);

// When a file of it was last written, in Unix time.
int64_t LastWriteMs(const std::string& copy);

// Files that go meanwhile count as empty.
uint64_t BytesBelow(const std::string& directory);

}  // namespace openefs::metadata
