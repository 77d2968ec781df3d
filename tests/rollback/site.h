// A cluster that can go back in time, be cloned and lose data: the real state machines, API and
// jobs, with blobs in memory.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "control/file_systems/replication/destination.h"
#include "control/file_systems/snapshots/catalog.h"
#include "tests/control/file_systems/snapshots/api_world.h"

namespace openefs::control::rollback_test {

namespace json = boost::json;
using api_world::FileTree;
using api_world::Text;

inline constexpr int64_t kMinuteMs = 60'000;
inline constexpr int64_t kOneDayMs = 1'440 * kMinuteMs;
// The content, in a FileTree, of a file that gives an I/O error.
inline constexpr char kUnreadable[] = "(unreadable)";

// Enough to need a blob.
inline std::string Large(const std::string& text) { return text + std::string(17'000, '.'); }

// Blobs are immutable, so images and clones share them.
struct FaultyBlobs final : openefs::testing::NoBlobs {
  void Write(BufferList bytes, datastore::BlobTarget target,
             absl::AnyInvocable<void(absl::StatusOr<datastore::WrittenBlob>)> done) override {
    stored->Write(std::move(bytes), std::move(target), std::move(done));
  }
  void Read(datastore::BlobRange range,
            absl::AnyInvocable<void(absl::StatusOr<BufferList>)> done) override {
    if (down) return done(absl::UnavailableError("the data nodes are down"));
    if (const size_t version = range.id.data_key();
        range.key != nullptr && (version >= range.key->size() || range.key->at(version).empty()))
      return done(absl::UnavailableError("the data key is not known here"));
    if (lost.contains(range.id)) return done(absl::DataLossError("too few fragments remain"));
    stored->Read(std::move(range), std::move(done));
  }

  std::shared_ptr<openefs::testing::MemoryBlobs> stored =
      std::make_shared<openefs::testing::MemoryBlobs>();
  std::set<BlobId> lost;
  bool down = false;
};

struct Image {
  using Rows = std::vector<std::pair<std::string, std::string>>;
  Rows system;
  Rows files;
};

enum Rollback { kDiskImages, kRecoverBoth, kRecoverFiles, kRecoverSystem };

struct Site : api_world::ApiWorld {
  explicit Site(int shards = 1) : fs(MakeFileSystem("web", shards)) {}

  Image TakeImage();
  void GoBack(const Image& image, Rollback how);
  // As if the shard had a group of its own.
  void GoBackInShard(const Image& image, FileSystemId shard);
  std::unique_ptr<Site> Clone(const Image& image) const;

  // As a new process, which reaches the metadata through `via` if that is set.
  void RunJob(const std::unique_ptr<Job>& job, int rounds = 5,
              metadata::MetadataClient* via = nullptr);
  ReplicationServices Services();
  SnapshotCatalog Catalog() { return {&client, signal, caller.account, fs}; }
  pb::SnapshotsResult StoredSnapshots();

  // Paths are "DIRECTORY/NAME". Put replaces the file's content.
  void Put(const std::string& path, const std::string& bytes);
  void WriteBlob(const std::string& path, uint64_t offset, const std::string& bytes);
  // Loses the blobs in this range of the file. False: it has none.
  bool Lose(const std::string& path, uint64_t offset = 0, uint32_t count = 1 << 20);
  std::string Read(const std::string& id, const std::string& path, uint64_t offset = 0,
                   uint32_t count = 1 << 20);
  // Regular files by path, with trailing dots counted. Without a value while clients wait.
  std::optional<FileTree> FilesOf(const std::string& id, const std::string& top = "");
  FileTree Files(const std::string& top = "") { return FilesOf(fs, top).value(); }
  // The content of the snapshots whose names have this prefix, oldest first.
  std::vector<FileTree> Kept(const std::string& prefix);

  // Stores the records that CreateReplicationConfiguration leaves in two peers.
  void ReplicateTo(Site& destination);
  CallSource AsSource();
  void Pull(const CallSource& source);
  pb::EfsReplication Replication();
  json::object Status();

  std::string fs;
  FaultyBlobs data;
  DataKey data_key;                                                          // for WriteBlob
  std::function<void(pb::ClusterMap&)> change_map = [](pb::ClusterMap&) {};  // that jobs see
};

}  // namespace openefs::control::rollback_test
