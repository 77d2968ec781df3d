// Lease caches and a metadata group on one thread, under a clock that only the test moves.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "metadata/schema/keys.h"
#include "metadata/service/group.h"
#include "server/cache/lease_cache.h"
#include "tests/metadata/service/fake_node.h"
#include "tests/metadata/state/data_operations.h"
#include "tests/metadata/state/test_group.h"

namespace openefs::metadata::testing {

using Operations = std::vector<pb::Operation>;

class LeaseWorld {
 public:
  struct Options {
    cache::LeaseCacheOptions cache = {};
    bool read_leases = true;
    uint32_t rules = kNewestRules;
  };
  struct Replica {
    FakeNode node;
    std::unique_ptr<Group> group;
  };
  struct FrontEnd {
    std::shared_ptr<cache::LeaseCache> cache;  // null: it has crashed
    // Requests for which this is true are lost, and the cache hears that they have failed.
    std::function<bool(const pb::SegmentRequest&)> loses = nullptr;
    bool delays_changes = false;  // their responses wait in `delayed`
    std::vector<absl::AnyInvocable<void()>> delayed = {};
    int calls = 0;  // on behalf of clients
    std::vector<pb::SegmentRequest> changes = {};
  };

  // File system kFs is empty, and everybody may write its root.
  LeaseWorld() : LeaseWorld(Options()) {}
  explicit LeaseWorld(Options options);
  ~LeaseWorld();

  FrontEnd& AddFrontEnd();
  void AdvanceMs(int64_t ms);
  void SkipDays(int days);
  int64_t now_ms() const { return clock_.MonotonicMs(); }
  int64_t wall_ms() const { return clock_.WallMs(); }

  // Time passes until it is answered. Without a front-end it goes straight to the leader.
  pb::SegmentResponse Run(FrontEnd* via, pb::SegmentRequest request,
                          cache::LeaseCache::Caller caller = {});
  // As a background job. The result of the last operation that ran.
  pb::OperationResult Job(const Operations& operations);
  pb::OperationResult MustRun(const Operations& operations);
  // With those bytes, in the root.
  pb::FileRef MakeFile(const std::string& name, const std::string& bytes, uint32_t mode = 0644);

  // A replica with the leader's rows as they are now, or without any. It does not lead.
  Replica* CopyLeader();
  Replica* AddEmptyGroup();
  void Elect(Replica* replica);

  size_t CountRows(KeyTag tag, FileSystemId fs = 0);
  void RequireCleanStore();

  Replica* leader = nullptr;
  Replica* follower = nullptr;  // not null: it gets all leased reads

 private:
  struct Message {
    FrontEnd* from;
    SharedRequest request;
    SegmentCallback done;
  };

  Replica* AddReplica(const KvWrites& rows);
  void Deliver(Message message);
  void Settle();

  const Options options_;
  ManualClock clock_;
  SeededRandom random_{1};
  WorkerPool workers_{0, 1'000};
  std::deque<Replica> replicas_;
  std::deque<FrontEnd> front_ends_;
  std::deque<Message> messages_;
};

// An NFS client with one session.
class LeaseClient {
 public:
  static constexpr const char* kLinux = "kernel.org Linux 6.1.0 #1 x86_64";

  // With an `implementation` it finishes its mount, as Linux does.
  LeaseClient(LeaseWorld* world, LeaseWorld::FrontEnd* front_end, const std::string& name,
              const std::string& implementation = "", bool is_tunnel = false);

  pb::SegmentResponse Run(const Operations& operations);
  pb::OperationResult Last(const Operations& operations);
  // Whether the front-end answers this without a call.
  bool Hits(const Operations& operations);
  // Repeats it until then.
  void Warm(const Operations& operations);
  // Opens and closes the file for reading until the front-end does that alone.
  void WarmOpens(const std::string& name);
  // The front-end's answer, which has to be the leader's.
  pb::SegmentResponse Checked(const Operations& operations);
  pb::Stateid MustOpen(const std::string& name, uint32_t access = 1,
                       const std::string& owner = "o");

  // The last request once more.
  pb::OperationResult Again(const Operations& operations);

  bool IsInDoubt();
  // What Linux does before and after it reclaims its opens.
  void BeginReclaim();
  pb::FsError CompleteReclaim();

  uint64_t id() const { return id_; }
  const std::string& session() const { return session_; }

  LeaseWorld::FrontEnd* via;  // null: straight to the leader
  pb::Credentials credentials;
  cache::LeaseCache::Caller caller;

 private:
  LeaseWorld& world_;
  uint64_t id_ = 0;
  uint32_t create_sequence_ = 0;
  std::string session_;
  uint32_t sequence_ = 0;
};

pb::Operation ReclaimOpen(const std::string& owner = "o", uint32_t access = 1);
pb::Operation AttributesOfCurrent();
pb::Operation ChangeMode(uint32_t mode);
// The inline bytes of a read plan.
std::string BytesOf(const pb::OperationResult& result);

}  // namespace openefs::metadata::testing
