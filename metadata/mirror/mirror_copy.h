// One copy in the directory of a mirror. It is laid out like the node's own directory:
//
//   copy-N/STORE, node-key, log/STORE, log/IDENTITY   as the node has them
//   copy-N/group-G/                                   each store, as of when the copy was made
//   copy-N/log/*.log, *.log.twin                      the entries since, as a LogArchive
//   copy-N/parity/                                    for each file but those of the log: parity.h
//   copy-N/COMPLETE                                   written last: each store's applied index
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "metadata/mirror/node_files.h"

namespace openefs::metadata {

// The index of an entry in each group.
using LogPositions = std::map<GroupId, uint64_t>;
// Whether `ends` has every entry of `wanted`.
bool Reaches(const LogPositions& ends, const LogPositions& wanted);

// The newest complete copy that belongs to this node, with its small files mended. NOT_FOUND: there
// is none.
absl::StatusOr<std::string> FindMirrorCopy(const NodeFiles& node);
bool IsCompleteCopy(const std::string& copy);
// When it was completed, in Unix time. 0: it has no parity, as release 0.3.0 made it.
int64_t ProtectedSinceMs(const std::string& copy);
// Of two mirrors of one node, the one that was abandoned has the lower number. 0: it has no copy.
uint64_t IndexOfNewestCopy(const std::string& mirror_directory);
// Whether the copy's store of the group is intact and has applied more than `index`.
bool HasStoreBeyond(const std::string& copy, GroupId group, uint64_t index,
                    const NodeKeyPtr& node_key);

// What its file COMPLETE says.
absl::StatusOr<LogPositions> StoresOfCopy(const std::string& copy);

// Creates a copy with only the node's identity, and returns its directory. The mirror's directory
// exists.
absl::StatusOr<std::string> BeginMirrorCopy(const NodeFiles& node);
// Gives it the node's present version of one of kIdentityFiles.
absl::Status RenewFileOfCopy(const NodeFiles& node, const std::string& copy,
                             const std::string& name);
// Writes the parity of a store that has been verified.
absl::Status ProtectStoreOfCopy(const std::string& copy, GroupId group,
                                const std::function<bool()>& stops);
absl::Status CompleteMirrorCopy(const std::string& copy, const LogPositions& stores);
absl::Status RemoveMirrorCopy(const std::string& copy);
// All but `kept`, which may be empty. With `keeps_complete`, only those that were never completed.
absl::Status RemoveMirrorCopies(const NodeFiles& node, const std::string& kept,
                                bool keeps_complete);

// Reads a copy from its disk, and restores what parity and twins allow. The checks below tell
// whether that was everything. The only error is CANCELLED.
absl::Status MendCopy(const std::string& copy, const std::function<bool()>& stops = nullptr);

absl::Status CheckIdentityFiles(const NodeFiles& node, const std::string& copy);
// Reads all of its stores. DATA_LOSS: they are damaged, or not what COMPLETE says.
absl::Status VerifyMirrorStores(const std::string& copy, const NodeKeyPtr& node_key);

// When a file of it was last written, in Unix time.
int64_t LastWriteMs(const std::string& copy);

// Files that go meanwhile count as empty.
uint64_t BytesBelow(const std::string& directory);

}  // namespace openefs::metadata
