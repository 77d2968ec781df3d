// What a caller does about spread directories (metadata/state/parts.h): it spreads those that
// shards find busy, sums the attributes of their parts, and learns to go to a name's part directly.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "common/ids.h"
#include "common/mutex.h"
#include "common/task.h"
#include "proto/metadata.pb.h"

namespace openefs::metadata {

class ShardClient;

// The way past a spread directory's own shard, which could not serve all who use it. Any thread.
class Shortcut {
 public:
  // Sorted hashes of the names that the directory itself had at some time after it was spread.
  Shortcut(std::vector<uint32_t> old_names, uint64_t epoch);
  ~Shortcut();

  // As in a Crossing. In a later one shards send the request back to the directory.
  uint64_t epoch() const { return epoch_; }

  // `slot` is null for a request that only reads.
  bool Allows(const std::string& name, const pb::SlotRef* slot) const;

  // The directory's shard has passed this request on, after the old names were listed. So no later
  // request of its slot can have run there on a name that the list lacks.
  void Permit(const pb::SlotRef& slot);

 private:
  const std::vector<uint32_t> old_names_;
  const uint64_t epoch_;
  mutable Mutex mu_;
  absl::flat_hash_map<std::pair<std::string, uint32_t>, uint32_t> passed_
      ABSL_GUARDED_BY(mu_);  // sequence ids by session and slot
};

// Any thread.
class SpreadDirectories {
 public:
  // Listing the old names costs as much as about so many detours.
  static constexpr uint64_t kDetoursToLearn = 256;

  SpreadDirectories(ShardClient* client, uint64_t detours_to_learn)
      : client_(*client), detours_to_learn_(detours_to_learn) {}

  // If it fails, the directory's shard asks again while the directory stays busy.
  void Spread(const pb::FileRef& directory);

  // Null: there is none, or not yet.
  std::shared_ptr<Shortcut> Find(const pb::FileRef& directory) const;
  // A request went to a part by way of the directory. After some of them a shortcut is made.
  void NoteDetour(const pb::FileRef& directory, uint64_t epoch);
  void Forget(const pb::FileRef& directory);

  // Asks every part. Callers that come meanwhile share the next round of questions, which waits in
  // the turn of the first of them (SegmentRequest.host).
  Task<absl::Status> AddParts(uint64_t client, pb::Attributes* attributes);

 private:
  using Key = std::tuple<FileSystemId, InodeId, uint64_t>;  // with the snapshot
  using Sum = absl::StatusOr<pb::Attributes>;
  struct Waiter {
    uint64_t client = 0;
    absl::AnyInvocable<void(Sum)> done;
  };
  using Waiters = std::vector<Waiter>;

  struct Known {
    uint64_t detours = 0;
    std::shared_ptr<Shortcut> shortcut;
  };

  static Key KeyOf(const pb::FileRef& file) {
    return {file.fs_id(), file.inode(), file.snapshot()};
  }
  bool CountDetour(const Key& key);
  Background Learn(pb::FileRef directory, uint64_t epoch);
  void Keep(const Key& key, uint64_t epoch, absl::StatusOr<std::vector<uint32_t>> old_names);
  bool Enqueue(const Key& key, Waiter waiter);
  Waiters TakeWaiters(const Key& key);
  Background SumForWaiters(pb::FileRef directory);

  ShardClient& client_;
  const uint64_t detours_to_learn_;
  mutable Mutex mu_;
  std::map<Key, Known> known_ ABSL_GUARDED_BY(mu_);
  std::map<Key, Waiters> waiters_
      ABSL_GUARDED_BY(mu_);  // of directories whose parts are being asked
};

}  // namespace openefs::metadata
