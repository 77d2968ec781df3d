#include "metadata/mirror/node_files.h"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/files.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "common/store_directory.h"
#include "metadata/kv/rocks_kv.h"
#include "metadata/schema/keys.h"
#include "replication/node/interface/replica_node.h"

namespace openefs::metadata {
namespace {

constexpr size_t kMaxIdentityFileBytes = size_t{8} << 20;

// The lock is taken last, so its errors say nothing about the file.
absl::Status CheckOwner(const std::string& directory,
                        const std::map<std::string, std::string>& owner) {
  absl::Status opened = StoreDirectory::OpenForReading(directory, owner).status();
  if (absl::IsAlreadyExists(opened) || absl::IsPermissionDenied(opened)) return absl::OkStatus();
  return opened;
}

// Also while it does not exist.
bool IsOneDirectory(const std::string& one, const std::string& other) {
  std::error_code unknown;
  if (one == other || std::filesystem::equivalent(one, other, unknown)) return true;
  const std::filesystem::path resolved = std::filesystem::weakly_canonical(one, unknown);
  return !unknown && resolved == std::filesystem::weakly_canonical(other, unknown);
}

}  // namespace

std::map<std::string, std::string> NodeFiles::Owner(const std::string& role) const {
  return {{"role", role},
          {"node", absl::StrCat(node_id)},
          {"cluster", absl::BytesToHexString(cluster_id)}};
}

std::vector<NodeFiles> PlacesOfMirror(const NodeFiles& node,
                                      const std::vector<std::string>& data_directories) {
  if (node.mirror_directory.empty()) return {};
  std::vector<NodeFiles> places = {node};
  for (const std::string& directory : data_directories) {
    NodeFiles place = node;
    place.mirror_directory = directory + kMirrorSubdirectory;
    // Under two names, a directory would be cleared for holding its own spare copy.
    const auto is_the_same = [&place](const NodeFiles& known) {
      return IsOneDirectory(known.mirror_directory, place.mirror_directory);
    };
    if (std::ranges::none_of(places, is_the_same)) places.push_back(std::move(place));
  }
  return places;
}

std::string GroupDirectory(const std::string& directory, GroupId group) {
  return absl::StrCat(directory, "/group-", group);
}

std::string LogDirectoryIn(const std::string& directory) { return directory + "/log"; }

bool FileExists(const std::string& path) {
  std::error_code unknown;
  return std::filesystem::exists(path, unknown);
}

absl::Status CreateDirectoryDurably(const std::string& path) {
  std::error_code error;
  std::filesystem::create_directory(path, error);
  if (!error) return SyncDirectory(std::filesystem::path(path).parent_path());
  return absl::InternalError(absl::StrCat("cannot create ", path, ": ", error.message()));
}

absl::Status CheckIdentityFile(const NodeFiles& node, const std::string& directory,
                               const std::string& name) {
  if (name == kNodeKeyFile) return LoadNodeKey(directory, node.root_key).status();
  if (name == "STORE") return CheckOwner(directory, node.Owner("metadata"));
  if (name != kIdentityFile) return CheckOwner(LogDirectoryIn(directory), node.Owner("raft-log"));
  if (!IncarnationIn(directory, node.node_id).empty()) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat(directory, "/", name, " is missing or damaged"));
}

absl::StatusOr<std::string> ReadIdentityFile(const std::string& directory,
                                             const std::string& name) {
  return ReadSmallFile(absl::StrCat(directory, "/", name), kMaxIdentityFileBytes);
}

absl::Status CopyIdentityFile(const std::string& from, const std::string& to,
                              const std::string& name) {
  const auto bytes = ReadIdentityFile(from, name);
  if (!bytes.ok()) return absl::IsNotFound(bytes.status()) ? absl::OkStatus() : bytes.status();
  if (ReadIdentityFile(to, name) == bytes) return absl::OkStatus();
  return WriteFileDurably(absl::StrCat(to, "/", name), *bytes);
}

std::unique_ptr<replication::Identity> ReadIdentity(const std::string& directory, NodeId node_id) {
  const std::string log = LogDirectoryIn(directory);
  if (!replication::Identity::Exists(log)) return nullptr;
  return replication::Identity::Open(log, node_id, SystemRandom::Get()).value_or(nullptr);
}

std::string IncarnationIn(const std::string& directory, NodeId node_id) {
  const auto identity = ReadIdentity(directory, node_id);
  return identity == nullptr ? "" : identity->incarnation();
}

absl::StatusOr<std::vector<GroupId>> GroupsIn(const std::string& directory, NodeId node_id) {
  OPENEFS_ASSIGN_OR_RETURN(const auto placed,
                           replication::FindPlacedGroups(LogDirectoryIn(directory), node_id));
  std::vector<GroupId> groups = {kSystemGroup, kFirstNamespaceGroup};
  for (const auto& [group, is_here] : placed) {
    if (is_here) groups.push_back(group);
  }
  return groups;
}

absl::StatusOr<uint64_t> VerifyGroupStore(const std::string& path, const NodeKeyPtr& node_key) {
  OPENEFS_ASSIGN_OR_RETURN(const auto store, ReadRocksKv(path, node_key));
  std::string index;
  return store->Get(keys::AppliedIndex(), &index) ? DecodeU64(index) : 0;
}

absl::Status SetAside(const std::string& path) {
  if (!FileExists(path)) return absl::OkStatus();
  const std::filesystem::path from(path);
  std::string to;
  for (int number = 1; to.empty() || FileExists(to); ++number)
    to = from.parent_path() / absl::StrCat("damaged-", from.filename().string(), "-", number);
  OPENEFS_RETURN_IF_ERROR(PosixFileSystem()->Rename(path, to));
  Log(LogLevel::kWarning, "metadata.set_aside", {{"from", path}, {"to", to}});
  return SyncDirectory(from.parent_path());
}

std::vector<std::string> FindStoresSetAside(const std::string& directory) {
  constexpr size_t kMaxListed = 8;
  std::vector<std::string> paths;
  std::error_code error;
  for (std::filesystem::directory_iterator each(directory, error);
       !error && each != end(each) && paths.size() < kMaxListed; each.increment(error)) {
    if (each->path().filename().string().starts_with("damaged-group-"))
      paths.push_back(each->path());
  }
  return paths;
}

}  // namespace openefs::metadata
