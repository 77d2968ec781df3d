// The opens of the NFS clients of one file system, as far as a front-end has to know them to open
// files itself.
//
// An owner has one stateid for a file (RFC 8881 9.10). So the front-end opens only for a client
// that it has *claimed*: the grant lists the client's opens, and from then on an OPEN or CLOSE that
// does not carry the claim's number recalls the claim. Those that carry it have passed here.
//
// An open is *local* or has a row at the leader, never both.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"
#include "server/cache/read_only_segment.h"
#include "server/cache/result_table.h"
#include "server/cache/shared_state.h"

namespace openefs::cache {

class ClientOpens {
 public:
  // What a segment on its way to the leader may do to opens.
  struct Ticket {
    uint64_t client_id = 0;
    uint64_t number = 0;   // of the claim
    uint64_t opening = 0;  // among Client::openings; 0: none
    int open_at = ReadOnlySegment::kNone;
    absl::InlinedVector<std::pair<int, uint64_t>, 1> closes = {};  // positions and states
  };

  explicit ClientOpens(SharedState* shared) : shared_(*shared) {}

  // Whether the client is claimed. If not, the claim is requested.
  bool WantClaim(uint64_t client_id, int64_t now_ms);
  bool IsLocal(uint64_t client_id, uint64_t state) const;
  // Makes, uses or closes the segment's local open of the result's file, which is leased. False:
  // only the leader can, and nothing has changed.
  [[nodiscard]] bool Serve(const pb::SegmentRequest& request, const ReadOnlySegment& segment,
                           const LeasedResult& result, int64_t now_ms, pb::Stateid* opened);

  // `target` is the file that the segment's OPEN will find; 0: not known.
  // True: the segment concerns local opens, and has to wait for the next change, which has them.
  bool RegisterConcerned(const pb::SegmentRequest& request, InodeId target);
  // Marks a segment for the leader.
  std::optional<Ticket> Forward(pb::SegmentRequest* request, InodeId target, int64_t now_ms);
  // `response` is null if the outcome is unknown.
  void OnAnswer(const Ticket& ticket, const pb::SegmentResponse* response, int64_t now_ms);

  void NoteRecall(uint64_t client_id, int64_t now_ms);
  void Tend(int64_t now_ms);

  bool has_changes() const { return has_due_opens_ || !returns_.empty() || !wanted_.empty(); }
  // After the change has its blocks. Adds the opens of all that it returns.
  void Fill(pb::ChangeLeases* change);
  void OnChanged(const pb::ChangeLeases& change, const pb::LeasesResult& result, int64_t now_ms);
  // The holder has ended.
  void DropAll();

  bool empty() const { return clients_.empty(); }

 private:
  struct LocalOpen {
    Allowance::Share memory;
    pb::LeasedOpen open = {};
    int64_t opened_ms = 0;
    bool is_due = false;
    bool is_registering = false;  // so it must not change
  };
  struct LeaderOpen {
    Allowance::Share memory;
    InodeId inode = 0;
  };
  // An OPEN on its way to the leader.
  struct Opening {
    std::string owner;
    InodeId inode = 0;    // 0: any
    int64_t from_ms = 0;  // before, it cannot concern a leased file
  };
  enum class Claim { kNone, kRequested, kHeld };
  struct Client {
    Allowance::Share memory;
    uint64_t number = 0;
    Claim claim = Claim::kNone;
    // An open may have passed unseen, or the claim is recalled. It ends, and so does the number.
    bool is_ending = false;
    bool may_be_claimed = false;  // as the leader has said with its last OPEN
    int64_t seen_ms = 0;          // its last segment that concerned opens
    int64_t wanted_ms = 0;        // its last OPEN that needed the claim
    Cooldown backoff = {};
    Cooldown after_lock = {};
    std::map<uint64_t, LocalOpen> local = {};
    // Every open that the leader has, and perhaps some that have ended.
    absl::flat_hash_map<uint64_t, LeaderOpen> at_leader = {};
    absl::flat_hash_map<InodeId, int> opens_of_inode = {};  // counts those
    std::map<uint64_t, Opening> openings = {};
    std::vector<uint64_t> closed_since_request = {};  // which the grant may still list

    bool IsClaimed() const { return claim == Claim::kHeld && !is_ending; }
  };

  Client* FindClient(uint64_t client_id);
  Client* AddClient(uint64_t client_id);
  void End(uint64_t client_id, Client* client, int64_t now_ms);
  void Renumber(Client* client);

  bool Open(const pb::SegmentRequest& request, const std::string& owner, const LeasedResult& result,
            int64_t now_ms, Client* client, pb::Stateid* opened);

  // False: there is no room for it.
  [[nodiscard]] bool AddLeaderOpen(Client* client, uint64_t state, InodeId inode);
  static void RemoveLeaderOpen(Client* client, uint64_t state);
  void ForwardOpen(Client* client, pb::SegmentRequest* request, InodeId target, int64_t now_ms,
                   Ticket* ticket);
  void FillOpens(pb::ChangeLeases* change);

  SharedState& shared_;
  std::map<uint64_t, Client> clients_;
  std::set<uint64_t> wanted_;
  std::set<uint64_t> returns_;
  int local_opens_ = 0;  // of all clients
  bool has_due_opens_ = false;
  uint64_t last_opening_ = 0;
};

}  // namespace openefs::cache
