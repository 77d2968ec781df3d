// The layout of a metadata node's directory, which the copies of its mirror have too.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/crypto/node_key.h"
#include "common/ids.h"
#include "replication/node/io/identity.h"

namespace openefs::metadata {

struct NodeFiles {
  NodeId node_id = 0;
  std::string cluster_id;
  RootKeyPtr root_key;
  std::string directory;
  std::string mirror_directory;  // empty: there is none

  // What the file STORE of a directory says, for `role` "metadata" or "raft-log".
  std::map<std::string, std::string> Owner(const std::string& role) const;
};

// Below the directory of a data node.
inline constexpr char kMirrorSubdirectory[] = "/metadata-mirror";

// The node with each directory that can hold its mirror, beginning with the configured one. Empty:
// none is configured.
std::vector<NodeFiles> PlacesOfMirror(const NodeFiles& node,
                                      const std::vector<std::string>& data_directories);

inline constexpr char kNodeKeyFile[] = "node-key";
inline constexpr char kIdentityFile[] = "log/IDENTITY";
// Without these, neither a store nor the log can be opened.
inline constexpr const char* kIdentityFiles[] = {"STORE", kNodeKeyFile, "log/STORE", kIdentityFile};

std::string GroupDirectory(const std::string& directory, GroupId group);
std::string LogDirectoryIn(const std::string& directory);
bool FileExists(const std::string& path);
// Its parent exists.
absl::Status CreateDirectoryDurably(const std::string& path);

// Whether one of kIdentityFiles in `directory` is intact and this node's. Changes nothing.
absl::Status CheckIdentityFile(const NodeFiles& node, const std::string& directory,
                               const std::string& name);
absl::StatusOr<std::string> ReadIdentityFile(const std::string& directory, const std::string& name);
// Durably. A file that `from` lacks is skipped.
absl::Status CopyIdentityFile(const std::string& from, const std::string& to,
                              const std::string& name);
// Null: IDENTITY is missing or damaged.
std::unique_ptr<replication::Identity> ReadIdentity(const std::string& directory, NodeId node_id);
// Empty: the same.
std::string IncarnationIn(const std::string& directory, NodeId node_id);
// The groups of which IDENTITY says that the node has a replica.
absl::StatusOr<std::vector<GroupId>> GroupsIn(const std::string& directory, NodeId node_id);

// Verifies every checksum of a store that nobody has open, and returns its applied index.
absl::StatusOr<uint64_t> VerifyGroupStore(const std::string& path, const NodeKeyPtr& node_key);

// Renames `path` to damaged-NAME-N beside it, durably. Nothing happens if it does not exist.
absl::Status SetAside(const std::string& path);
// The paths of up to eight.
std::vector<std::string> FindStoresSetAside(const std::string& directory);

}  // namespace openefs::metadata
