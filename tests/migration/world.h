// The system group and three groups with file systems that migrate between them. Every file system
// has a *twin*: a store of its own that never migrates. Whatever a group runs for the file system
// the twin runs too, with the same inputs, and it must answer the same and come to the same rows.
#pragma once

#include <functional>
#include <map>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "common/clock.h"
#include "metadata/client/metadata_client.h"
#include "tests/migration/store.h"

namespace openefs::migration {

inline constexpr GroupId kGroups[] = {1, 2, 3};

// Thrown by whoever sees that a promise is broken.
struct Violation {
  std::string what;
};

class World {
 public:
  explicit World(uint64_t seed);

  // In group 1, with a root directory that everybody may write.
  FileSystemId MakeFileSystem();
  const std::vector<FileSystemId>& file_systems() const { return file_systems_; }

  // Runs the segment in the group, and in the twin of each file system that it concerns and that
  // the group serves. `fs`: whose segment it is; 0: the group's own.
  pb::SegmentResponse Execute(GroupId group, FileSystemId fs, const pb::SegmentRequest& request);
  // The same for one operation of the group's own.
  pb::OperationResult Run(GroupId group, const pb::Operation& operation);

  pb::ClusterState State();
  pb::FileSystem RecordOf(FileSystemId fs);
  // The group that serves it now; 0: none. Two are a Violation.
  GroupId ServerOf(FileSystemId fs);
  // Blobs that the twins' extents use.
  std::set<BlobId> UsedBlobs() const;

  // No group has a used blob in its collect queue, and fsck finds nothing.
  void CheckStores();
  // With no migration under way: the groups have the twins' rows, each where it is served, and no
  // others.
  void CheckRows();

  Store& store(GroupId group) { return stores_.at(group); }
  Store& twin(FileSystemId fs) { return twins_.at(fs); }
  ManualClock& clock() { return clock_; }
  uint64_t now_ms() const { return static_cast<uint64_t>(clock_.WallMs()); }
  uint64_t Below(uint64_t limit) { return random_() % limit; }
  bool Chance(double chance) { return static_cast<double>(Below(1'000'000)) < chance * 1e6; }

  absl::flat_hash_set<uint64_t> lapsed;              // as the next entries say
  uint64_t batch_entry_rows = metadata::kEntryRows;  // for the migration's own operations
  std::map<GroupId, int64_t> ahead_ms;               // of a group's time
  std::map<GroupId, uint32_t> rules;                 // of groups that have older ones

 private:
  bool Serves(GroupId group, FileSystemId fs);
  pb::SegmentResponse ExecuteBoth(const Inputs& inputs, FileSystemId fs,
                                  const pb::SegmentRequest& request);

  std::mt19937_64 random_;
  ManualClock clock_;
  std::map<GroupId, Store> stores_;
  std::map<FileSystemId, Store> twins_;
  std::vector<FileSystemId> file_systems_;
};

// The way of a control process to the groups. It answers inside the call.
class Wire final : public metadata::MetadataClient {
 public:
  explicit Wire(World* world) : world_(*world) {}
  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override;
  GroupId GroupOf(FileSystemId fs) const override { return group_of(fs); }

  std::function<GroupId(FileSystemId)> group_of = [](auto) { return kFirstNamespaceGroup; };

  // False: the request, or the answer, is lost. Both may change what they are given.
  std::function<bool(pb::SegmentRequest&)> before = [](auto&) { return true; };
  std::function<bool(pb::SegmentResponse&)> after = [](auto&) { return true; };

 private:
  World& world_;
};

pb::SegmentRequest SegmentOf(std::vector<pb::Operation> operations);

}  // namespace openefs::migration
