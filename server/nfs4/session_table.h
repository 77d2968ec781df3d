// Sessions and slots as far as this front-end knows them (RFC 8881 2.10.6). What must survive is
// in the metadata: sessions themselves, and per slot the results of mutations. This is a cache in
// front of it, and the place where two copies of one request meet.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/functional/any_invocable.h"
#include "common/buffer.h"
#include "common/clock.h"
#include "common/limits.h"
#include "common/mutex.h"
#include "datastore/client/blob_client.h"
#include "proto/metadata.pb.h"
#include "proto/nfs4.h"
#include "server/nfs4/back_channel.h"
#include "server/nfs4/export.h"
#include "server/nfs4/granted_rights.h"

namespace openefs::nfs4 {

// A whole COMPOUND4res as it was sent.
using ReplyBody = std::shared_ptr<const BufferList>;
// Called once with the reply of the request that was joined, on the thread that finished it.
using Joiner = absl::AnyInvocable<void(ReplyBody)>;

// Copies of one request that may wait for it; one more hears NFS4ERR_DELAY. A client sends a copy
// per broken connection, so more than a few mean somebody is playing.
inline constexpr size_t kMaxJoiners = 8;
// Kept replies of all sessions together; beyond it a retry runs again (which is always right).
inline constexpr size_t kMaxKeptReplyBytes = size_t{64} << 20;
// What a kept reply takes beside its bytes: the unused end of its buffer, and three allocations.
inline constexpr size_t kKeptReplyOverheadBytes = 448;
// Sessions held; one beyond is served, but not remembered between its requests.
inline constexpr size_t kMaxCachedSessions = 100'000;

struct SlotRequest {
  uint32_t slot = 0;
  uint32_t sequence_id = 0;
  uint64_t fingerprint = 0;    // of the request's bytes: tells a false retry
  uint64_t connection_id = 0;  // unique in the process; later connections have higher ones
};

// One execution of a request in a slot, from Begin to End.
struct SlotRun {
  uint32_t slot = 0;
  uint64_t number = 0;  // counts those of the slot
};

struct SlotVerdict {
  enum class Kind {
    kExecute,  // run it and call End
    kReplay,   // answer `reply`
    kRunning,  // a copy of it runs: Join
    kAhead,    // requests before it are missing: SEQUENCE fails with `status`, unless the client
               // has sent them through another front-end (MayBeAhead)
    kError,    // SEQUENCE fails with `status`
  };
  Kind kind = Kind::kError;
  nfsstat4 status = NFS4_OK;
  ReplyBody reply = nullptr;
  // kExecute:
  SlotRun run = {};
  bool may_be_retry = false;  // the client may have sent it before, here or elsewhere
  std::vector<datastore::WrittenBlob> blobs =
      {};  // of the same request, when it was left undecided
};

// How a request that was to be executed ended.
enum class SlotOutcome {
  kDone,       // the sequence id is used up
  kUndecided,  // SEQUENCE itself failed: the same sequence id is expected again
  kForget,     // the metadata contradicted what is known here about the slot
};

struct SlotEnd {
  SlotOutcome outcome = SlotOutcome::kUndecided;
  ReplyBody reply;
  bool keep = false;  // `reply` also answers later retries, if there is room
  // kUndecided: what the request's WRITEs stored, in their order. It may be part of files already,
  // or not yet; a retry commits the same blobs again, so that none is left over.
  std::vector<datastore::WrittenBlob> blobs = {};
};

// Bytes of kept replies, shared by a table and its sessions.
using KeptBytes = std::shared_ptr<std::atomic<size_t>>;

// Any thread.
struct Session {
 public:
  // `fresh`: made by a CREATE_SESSION that this front-end answered, so every slot is at 0.
  // Otherwise nothing is known about the slots.
  Session(std::string id, const Export& exported, uint64_t client_id,
          const pb::ChannelAttributes& fore, bool fresh, KeptBytes kept_bytes);
  ~Session();

  // Constant.
  const std::string id;     // NFS4_SESSIONID_SIZE bytes
  const ExportScope scope;  // nobody else may use it
  const HandleRealm handle_realm;
  const FileSystemId fs_id;
  const uint64_t client_id;
  const uint32_t max_request_bytes;
  const uint32_t max_response_bytes;
  const uint32_t max_cached_response_bytes;
  const uint32_t max_operations;
  const uint32_t slots;

  // RFC 8881 2.10.6.1 and 18.46.
  SlotVerdict Begin(const SlotRequest& request) ABSL_LOCKS_EXCLUDED(mu_);

  // True: `joiner` will be called with the reply of the copy that runs. False: none runs any more,
  // Begin again.
  bool Join(const SlotRequest& request, Joiner joiner) ABSL_LOCKS_EXCLUDED(mu_);

  // Ends what Begin said to execute and calls the joiners with the reply. Nothing happens if the
  // client has gone on with the slot meanwhile.
  void End(SlotRun run, SlotEnd end) ABSL_LOCKS_EXCLUDED(mu_);

  // Monotonic time of the last request; and whether there was one since this was last asked.
  std::atomic<int64_t> last_used_ms{0};
  std::atomic<bool> used{false};
  // The client uses it through other front-ends, too, and all of them count the requests of a slot:
  // here some may be missing.
  std::atomic<bool> shared{false};
  // As the metadata said last of the client's delegations (SessionTable::NoteDelegations).
  std::atomic<bool> has_delegations{false};
  std::atomic<bool> has_new_delegation{false};  // of which the metadata's next answer may not know
  std::atomic<bool> has_revoked{false};
  // Set when this front-end needs a way to call the client and has none, until the client is told.
  std::atomic<bool> misses_path{false};
  std::atomic<bool> asked_for_path{false};  // since it last had one
  std::atomic<bool> missed_recall{false};   // once, for want of one
  // The client may have to reclaim its opens. While this is set, each request asks the metadata.
  std::atomic<bool> may_be_in_doubt{false};
  std::atomic<bool> knows_of_doubt{false};  // its client was told here, or has made it to reclaim
  // When the client was last told that it cannot be called back.
  std::atomic<int64_t> complained_ms{0};
  // An OPEN that asks for a delegation may wait for the log. Once none was granted, the next one
  // asks after a while: the client may have as many as it may.
  std::atomic<int64_t> ask_again_ms{0};
  // When the last request began whose segment has reached the metadata, and so renewed the lease.
  std::atomic<int64_t> renewed_ns{INT64_MIN / 2};
  std::atomic<int64_t> renewing_ns{INT64_MIN / 2};  // when RenewAhead asked last
  const std::shared_ptr<BackChannel> back = std::make_shared<BackChannel>();
  GrantedRights granted;
  // Set when the metadata no longer knows it: connections drop their pointers.
  std::atomic<bool> gone{false};

 private:
  struct Slot {
    bool known = false;  // sequence_id is that of the last request
    bool running = false;
    uint64_t runs = 0;  // so far; the number of the last one
    uint32_t sequence_id = 0;
    uint64_t fingerprint = 0;
    uint64_t connection_id = 0;  // 0: the slot was not used yet
    uint64_t newest_connection_id = 0;
    ReplyBody kept;
    size_t kept_bytes = 0;
    // While running: what to go back to unless it ends with kDone; and who waits for it.
    struct {
      bool known = false;
      uint32_t sequence_id = 0;
      uint64_t fingerprint = 0;
      uint64_t connection_id = 0;
    } previous;
    std::vector<Joiner> joiners;
    // The last request that was left undecided.
    struct {
      uint32_t sequence_id = 0;
      uint64_t fingerprint = 0;
      std::vector<datastore::WrittenBlob> blobs;
    } undecided;
  };

  bool MayHaveSkipped(const Slot& slot, const SlotRequest& request) const;
  SlotVerdict BeginRunning(const Slot& slot, const SlotRequest& request)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  SlotVerdict BeginIdle(Slot& slot, const SlotRequest& request) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  SlotVerdict Start(Slot& slot, const SlotRequest& request) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Keep(Slot& slot, ReplyBody reply) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void DropKept(Slot& slot) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const bool fresh_;
  const KeptBytes kept_bytes_;

  Mutex mu_;
  // Grows up to `slots` as they are used: clients use low numbers first.
  std::vector<Slot> table_ ABSL_GUARDED_BY(mu_);
};

// Any thread.
class SessionTable {
 public:
  explicit SessionTable(const Clock* clock) : clock_(clock) {}

  // Null if it is not known here; the metadata may still know it. Counts as a use.
  std::shared_ptr<Session> Find(std::string_view id) ABSL_LOCKS_EXCLUDED(mu_);

  // The session under that id from now on: the one that is already there, if any.
  std::shared_ptr<Session> Insert(std::string_view id, const Export& exported, uint64_t client_id,
                                  const pb::ChannelAttributes& fore, bool fresh)
      ABSL_LOCKS_EXCLUDED(mu_);

  // What the session's client holds, and whether some were revoked of which it has not taken leave.
  void NoteDelegations(const std::shared_ptr<Session>& session, bool holds, bool revoked)
      ABSL_LOCKS_EXCLUDED(mu_);
  // The session's client was given a delegation.
  void NoteGrant(const std::shared_ptr<Session>& session) ABSL_LOCKS_EXCLUDED(mu_);
  // A client has made another session: what was known of its delegations holds for this one.
  void Succeed(const std::shared_ptr<Session>& session) ABSL_LOCKS_EXCLUDED(mu_);
  // By which session a client is to be told of its delegations: the latest that can be called, or
  // else the latest. Null: it holds none, or does not come here.
  std::shared_ptr<Session> FindHolder(uint64_t client_id) const ABSL_LOCKS_EXCLUDED(mu_);
  // That of every client that holds any.
  std::vector<std::shared_ptr<Session>> Holders() const ABSL_LOCKS_EXCLUDED(mu_);
  absl::flat_hash_set<FileSystemId> FileSystemsOfHolders() const ABSL_LOCKS_EXCLUDED(mu_);
  // `grown` runs, under the table's lock, whenever that set grows. It may be null.
  void WatchHolders(absl::AnyInvocable<void()> grown) ABSL_LOCKS_EXCLUDED(mu_);

  // The metadata says that it is gone.
  void Erase(std::string_view id) ABSL_LOCKS_EXCLUDED(mu_);

  // Notes a request on a session found earlier.
  void Touch(Session& session) const;

  // Sessions with a request since the last call: whose leases to renew, and who to ask about.
  std::vector<std::shared_ptr<Session>> TakeUsed() ABSL_LOCKS_EXCLUDED(mu_);

  // NFSv4.0 has no sessions, so only the file systems of its requests are noted.
  void NoteMinorZeroUse(FileSystemId fs_id) ABSL_LOCKS_EXCLUDED(mu_);
  absl::flat_hash_set<FileSystemId> TakeMinorZeroUses() ABSL_LOCKS_EXCLUDED(mu_);

  // Forgets sessions without a request for this long. What they kept is gone, a retry runs again.
  void EvictIdle(int64_t idle_ms) ABSL_LOCKS_EXCLUDED(mu_);

  size_t size() const ABSL_LOCKS_EXCLUDED(mu_);

 private:
  void SetHolder(const std::shared_ptr<Session>& session, bool holds) ABSL_LOCKS_EXCLUDED(mu_);

  const Clock* const clock_;
  const KeptBytes kept_bytes_ = std::make_shared<std::atomic<size_t>>(0);

  mutable Mutex mu_;
  absl::flat_hash_map<std::string, std::shared_ptr<Session>> sessions_ ABSL_GUARDED_BY(mu_);
  absl::flat_hash_set<FileSystemId> minor_zero_uses_ ABSL_GUARDED_BY(mu_);
  // Of the holders, and until the next EvictIdle of some that were.
  absl::flat_hash_set<FileSystemId> held_file_systems_ ABSL_GUARDED_BY(mu_);
  absl::AnyInvocable<void()> on_holders_grown_ ABSL_GUARDED_BY(mu_);
  // By client, each of its sessions once, and the one that was noted last at the end.
  absl::flat_hash_map<uint64_t, std::vector<std::weak_ptr<Session>>> holders_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::nfs4
