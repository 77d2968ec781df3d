// Entries in the memory of a majority (volatile_log.h). Heartbeats carry them, and answers to
// heartbeats say how far a replica holds them.
//
// A leader begins to add them when the first entry of its term is committed. Whoever is elected
// after it has that entry in its log, and votes from a majority, so from somebody who holds what
// was confirmed; every vote brings what the voter holds. So a new leader has all of it, and puts it
// into the first entry of its own term: there it is as durable as any other.
//
//   last entry in the candidate's log is of term t
//     => only what the leader of t added can be missing in that log: whoever led later, and has
//        entries there, has put what was before into its first one.
#include <algorithm>
#include <utility>

#include "replication/raft/quorum.h"
#include "replication/raft/raft.h"

namespace openefs::replication::raft {
namespace {

// Of entries in one heartbeat; the next one carries more.
constexpr size_t kMaxMessageBytes = size_t{256} << 10;

void AddEntries(const VolatileLog& log, uint64_t first, size_t max_bytes, pb::RaftMessage* m) {
  m->set_volatile_first(first);
  size_t bytes = 0;
  for (uint64_t number = first; number <= log.last() && bytes < max_bytes; ++number) {
    bytes += log.At(number)->size();
    m->add_volatile_entries(*log.At(number));
  }
}

}  // namespace

// ---- the leader

bool Raft::AppendVolatile(uint64_t term, uint64_t number, VolatileLog::Data data) {
  if (!leads() || term != hard_.term || hard_.commit < term_start_) return false;
  if (volatile_.term() != term) volatile_.Begin(term);
  if (number != volatile_.last() + 1) return false;
  volatile_.Append(std::move(data));
  return true;
}

// As with barriers: all are asked after a tick, and then whoever was a majority with this replica.
void Raft::SpreadVolatile() {
  if (!HoldsVolatile()) return;
  if (volatile_prompt_.empty()) {
    BroadcastHeartbeat();
  } else {
    for (const NodeId voter : volatile_prompt_) SendHeartbeat(voter, progress_.at(voter));
  }
  ConfirmVolatile();
}

void Raft::ForgetVolatile(uint64_t term, uint64_t below) {
  if (leads() && term == hard_.term && volatile_.term() == term) {
    volatile_.ForgetBelow(std::min(below, volatile_.last() + 1));
  }
}

bool Raft::HoldsVolatile() const { return leads() && volatile_.term() == hard_.term; }

bool Raft::volatile_outstanding() const {
  return HoldsVolatile() && volatile_confirmed_ < volatile_.last();
}

void Raft::TickVolatile() {
  for (auto& [node, progress] : progress_) progress.volatile_next = progress.volatile_told + 1;
}

void Raft::AddVolatile(Progress& progress, pb::RaftMessage* m) const {
  if (!HoldsVolatile()) return;
  m->set_volatile_front(volatile_.first());
  const uint64_t first =
      std::clamp(progress.volatile_next, volatile_.first(), volatile_.last() + 1);
  AddEntries(volatile_, first, kMaxMessageBytes, m);
  progress.volatile_next = first + static_cast<uint64_t>(m->volatile_entries_size());
}

// One that was restarted says less than before: it is sent again what it has lost.
void Raft::NoteVolatileAnswer(const pb::RaftMessage& m, Progress& progress) {
  if (!HoldsVolatile() || m.volatile_last() > volatile_.last()) return;
  progress.volatile_told = m.volatile_last();
  if (m.volatile_last() <= progress.volatile_match) return;
  progress.volatile_match = m.volatile_last();
  ConfirmVolatile();
}

// What is in the log need not be held by anybody any more.
uint64_t Raft::VolatileQuorum() const {
  const uint64_t held = QuorumValue(configuration(), [&](NodeId voter) {
    const auto found = progress_.find(voter);
    if (voter == options_.id) return volatile_.last();
    return found == progress_.end() ? 0 : found->second.volatile_match;
  });
  return std::max(held, volatile_.first() - 1);
}

void Raft::ConfirmVolatile() {
  const uint64_t confirmed = VolatileQuorum();
  if (confirmed <= volatile_confirmed_) return;
  volatile_confirmed_ = confirmed;
  if (!volatile_prompt_.empty()) return;
  for (const auto& [node, progress] : progress_) {
    const bool prompt = progress.volatile_match >= confirmed && configuration().IsVoter(node);
    if (prompt) volatile_prompt_.push_back(node);
  }
}

// Before the outgoing voters lose their votes: those that stay must hold what only they do.
bool Raft::VolatileSurvivesChange() const {
  return !HoldsVolatile() || VolatileQuorum() >= volatile_at_change_;
}

// ---- the others

void Raft::HoldVolatile(const pb::RaftMessage& m) {
  if (m.volatile_front() == 0) return;
  if (volatile_.term() != m.term()) volatile_.Begin(m.term());
  volatile_.ForgetBelow(m.volatile_front());
  uint64_t number = m.volatile_first();
  for (const std::string& data : m.volatile_entries()) {
    // Others are held already, or some before them were lost on the way and come again.
    if (number++ != volatile_.last() + 1) continue;
    volatile_.Append(std::make_shared<const std::string>(data));
  }
}

// ---- elections

void Raft::AddVolatileToVote(uint64_t candidates_log_term, pb::RaftMessage* m) const {
  if (volatile_.term() != candidates_log_term || volatile_.empty()) return;
  m->set_volatile_term(volatile_.term());
  AddEntries(volatile_, volatile_.first(), SIZE_MAX, m);
}

void Raft::GatherOwnVolatile() {
  gathered_.clear();
  if (volatile_.term() != log_.last_term()) return;
  for (uint64_t number = volatile_.first(); number <= volatile_.last(); ++number) {
    gathered_[number] = *volatile_.At(number);
  }
}

void Raft::GatherVolatile(const pb::RaftMessage& vote) {
  if (vote.volatile_entries().empty() || vote.volatile_term() != log_.last_term()) return;
  if (options_.faults.Injects(PlantedBug::kOwnVolatileAlone)) return;
  uint64_t number = vote.volatile_first();
  for (const std::string& data : vote.volatile_entries()) gathered_.emplace(number++, data);
}

// The term's first entry. State machines know by number what of it the log has in another form.
void Raft::AppendGathered() {
  if (gathered_.empty()) return AppendOwn(EntryKind::kNoOp, nullptr);
  pb::RaftVolatileEntries entries;
  entries.set_term(log_.last_term());
  for (auto& [number, data] : std::exchange(gathered_, {})) {
    pb::RaftVolatileEntries::Entry* entry = entries.add_entries();
    entry->set_number(number);
    entry->set_data(std::move(data));
  }
  AppendOwn(EntryKind::kVolatile, std::make_shared<const std::string>(entries.SerializeAsString()));
}

}  // namespace openefs::replication::raft
