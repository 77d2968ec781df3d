#include "server/nfs4/session_table.h"

#include <algorithm>
#include <utility>

#include "common/check.h"

namespace openefs::nfs4 {
namespace {

SlotVerdict Error(nfsstat4 status) { return {SlotVerdict::Kind::kError, status}; }

// Sequence ids wrap (RFC 8881 2.10.6.1): 1 is the next one, more is ahead, less is behind.
int32_t StepsAhead(uint32_t sequence_id, uint32_t last) {
  return static_cast<int32_t>(sequence_id - last);
}

bool IsCallable(const Session& session) {
  return !session.gone.load(std::memory_order_relaxed) && session.back->up();
}

std::shared_ptr<Session> BestToCall(const std::vector<std::weak_ptr<Session>>& sessions) {
  std::shared_ptr<Session> best;
  for (const std::weak_ptr<Session>& each : sessions) {
    std::shared_ptr<Session> session = each.lock();
    if (session != nullptr && (best == nullptr || IsCallable(*session) || !IsCallable(*best)))
      best = std::move(session);
  }
  return best;
}

}  // namespace

Session::Session(std::string session_id, const Export& exported, uint64_t client,
                 const pb::ChannelAttributes& fore, bool fresh, KeptBytes kept_bytes)
    : id(std::move(session_id)),
      scope(exported.scope),
      handle_realm(exported.handle_realm),
      fs_id(exported.fs_id()),
      client_id(client),
      max_request_bytes(fore.max_request_bytes()),
      max_response_bytes(fore.max_response_bytes()),
      max_cached_response_bytes(fore.max_cached_response_bytes()),
      max_operations(fore.max_operations()),
      slots(std::min(fore.max_requests(), kMaxSlots)),
      granted(exported, fresh),
      fresh_(fresh),
      kept_bytes_(std::move(kept_bytes)) {}

Session::~Session() {
  MutexLock lock(mu_);
  for (Slot& slot : table_) DropKept(slot);
}

SlotVerdict Session::Begin(const SlotRequest& request) {
  if (request.slot >= slots) return Error(NFS4ERR_BADSLOT);
  std::vector<Joiner> left;
  SlotVerdict verdict;
  {
    MutexLock lock(mu_);
    while (table_.size() <= request.slot) {
      table_.emplace_back().known = fresh_;
    }
    Slot& slot = table_[request.slot];
    const bool ahead = StepsAhead(request.sequence_id, slot.sequence_id) > 0;
    if (slot.running && ahead && MayHaveSkipped(slot, request)) {
      left.swap(slot.joiners);
      slot.known = false;  // where to go back to: nobody knows how the one that runs will end
      verdict = Start(slot, request);
    } else {
      verdict = slot.running ? BeginRunning(slot, request) : BeginIdle(slot, request);
    }
  }
  for (Joiner& joiner : left) joiner(nullptr);
  return verdict;
}

// Whether requests of the slot may have been answered that this front-end has not seen. On a
// connection that has not used the slot before, the client may come from another front-end, with
// which it went on counting; a shared session may do that at any time. What still runs here is then
// a copy that nobody waits for.
bool Session::MayHaveSkipped(const Slot& slot, const SlotRequest& request) const {
  return request.connection_id != slot.connection_id || shared.load(std::memory_order_relaxed);
}

SlotVerdict Session::BeginRunning(const Slot& slot, const SlotRequest& request) {
  const int32_t ahead = StepsAhead(request.sequence_id, slot.sequence_id);
  if (ahead > 0) return {SlotVerdict::Kind::kAhead, NFS4ERR_SEQ_MISORDERED};
  if (ahead < 0) return Error(NFS4ERR_SEQ_MISORDERED);
  if (request.fingerprint != slot.fingerprint) return Error(NFS4ERR_SEQ_FALSE_RETRY);
  if (slot.joiners.size() >= kMaxJoiners) return Error(NFS4ERR_DELAY);  // RFC 8881 2.10.6.2
  return {SlotVerdict::Kind::kRunning};
}

bool Session::Join(const SlotRequest& request, Joiner joiner) {
  MutexLock lock(mu_);
  OPENEFS_CHECK(request.slot < table_.size());
  Slot& slot = table_[request.slot];
  const bool same = slot.running && slot.sequence_id == request.sequence_id;
  if (!same || slot.joiners.size() >= kMaxJoiners) return false;
  slot.joiners.push_back(std::move(joiner));
  return true;
}

SlotVerdict Session::BeginIdle(Slot& slot, const SlotRequest& request) {
  if (!slot.known) return Start(slot, request);
  const int32_t ahead = StepsAhead(request.sequence_id, slot.sequence_id);
  if (ahead == 1) return Start(slot, request);
  if (ahead == 0) {
    // A fresh slot is at 0, but 0 is no request's number.
    if (slot.connection_id == 0) return Error(NFS4ERR_SEQ_MISORDERED);
    if (request.fingerprint != slot.fingerprint) return Error(NFS4ERR_SEQ_FALSE_RETRY);
    if (slot.kept != nullptr) return {SlotVerdict::Kind::kReplay, NFS4_OK, slot.kept};
    return Start(slot, request);  // the metadata has the results of its mutations
  }
  if (ahead < 0) return Error(NFS4ERR_SEQ_MISORDERED);
  if (MayHaveSkipped(slot, request)) return Start(slot, request);
  return {SlotVerdict::Kind::kAhead, NFS4ERR_SEQ_MISORDERED};
}

SlotVerdict Session::Start(Slot& slot, const SlotRequest& request) {
  DropKept(slot);
  // A client sends a request again on a new connection, or after NFS4ERR_DELAY.
  const bool is_new = slot.known && StepsAhead(request.sequence_id, slot.sequence_id) == 1 &&
                      request.connection_id <= slot.newest_connection_id &&
                      request.sequence_id != slot.undecided.sequence_id;
  slot.newest_connection_id = std::max(slot.newest_connection_id, request.connection_id);
  slot.running = true;
  slot.previous = {slot.known, slot.sequence_id, slot.fingerprint, slot.connection_id};
  slot.known = true;
  slot.sequence_id = request.sequence_id;
  slot.fingerprint = request.fingerprint;
  slot.connection_id = request.connection_id;
  SlotVerdict verdict = {.kind = SlotVerdict::Kind::kExecute, .run = {request.slot, ++slot.runs}};
  verdict.may_be_retry = !is_new;
  const auto undecided = std::exchange(slot.undecided, {});
  if (undecided.sequence_id == request.sequence_id &&
      undecided.fingerprint == request.fingerprint) {
    verdict.blobs = undecided.blobs;
  }
  return verdict;
}

void Session::End(SlotRun run, SlotEnd end) {
  std::vector<Joiner> joiners;
  {
    MutexLock lock(mu_);
    OPENEFS_CHECK(run.slot < table_.size());
    Slot& slot = table_[run.slot];
    if (run.number != slot.runs) return;
    OPENEFS_CHECK(slot.running);
    slot.running = false;
    joiners.swap(slot.joiners);
    if (end.outcome == SlotOutcome::kDone) {
      if (end.keep) Keep(slot, end.reply);
    } else {
      const bool undecided = end.outcome == SlotOutcome::kUndecided;
      if (undecided) slot.undecided = {slot.sequence_id, slot.fingerprint, std::move(end.blobs)};
      slot.known = slot.previous.known && undecided;
      slot.sequence_id = slot.previous.sequence_id;
      slot.fingerprint = slot.previous.fingerprint;
      slot.connection_id = slot.previous.connection_id;
    }
  }
  for (Joiner& joiner : joiners) joiner(end.reply);
}

void Session::Keep(Slot& slot, ReplyBody reply) {
  const size_t bytes = TotalBytes(*reply) + kKeptReplyOverheadBytes;
  if (kept_bytes_->fetch_add(bytes) + bytes > kMaxKeptReplyBytes) {
    kept_bytes_->fetch_sub(bytes);
    return;
  }
  slot.kept = std::move(reply);
  slot.kept_bytes = bytes;
}

void Session::DropKept(Slot& slot) {
  if (slot.kept == nullptr) return;
  kept_bytes_->fetch_sub(slot.kept_bytes);
  slot.kept = nullptr;
}

void SessionTable::Touch(Session& session) const {
  session.last_used_ms.store(clock_->AwakeMs(), std::memory_order_relaxed);
  if (!session.used.load(std::memory_order_relaxed)) {
    session.used.store(true, std::memory_order_relaxed);
  }
}

std::shared_ptr<Session> SessionTable::Find(std::string_view id) {
  std::shared_ptr<Session> found;
  {
    MutexLock lock(mu_);
    const auto it = sessions_.find(absl::string_view(id.data(), id.size()));
    if (it == sessions_.end()) return nullptr;
    found = it->second;
  }
  Touch(*found);
  return found;
}

std::shared_ptr<Session> SessionTable::Insert(std::string_view id, const Export& exported,
                                              uint64_t client_id, const pb::ChannelAttributes& fore,
                                              bool fresh) {
  auto made =
      std::make_shared<Session>(std::string(id), exported, client_id, fore, fresh, kept_bytes_);
  Touch(*made);
  MutexLock lock(mu_);
  if (sessions_.size() >= kMaxCachedSessions) return made;
  return sessions_.try_emplace(made->id, made).first->second;
}

void SessionTable::Erase(std::string_view id) {
  MutexLock lock(mu_);
  const auto it = sessions_.find(absl::string_view(id.data(), id.size()));
  if (it == sessions_.end()) return;
  it->second->gone.store(true, std::memory_order_relaxed);
  sessions_.erase(it);
}

void SessionTable::NoteDelegations(const std::shared_ptr<Session>& session, bool holds,
                                   bool revoked) {
  session->has_revoked.store(revoked, std::memory_order_relaxed);
  const bool may_be_late = session->has_new_delegation.exchange(false, std::memory_order_relaxed);
  if (holds || !may_be_late) SetHolder(session, holds);
}

void SessionTable::NoteGrant(const std::shared_ptr<Session>& session) {
  session->has_new_delegation.store(true, std::memory_order_relaxed);
  SetHolder(session, true);
}

void SessionTable::SetHolder(const std::shared_ptr<Session>& session, bool holds) {
  if (session->has_delegations.load(std::memory_order_relaxed) == holds && !holds) return;
  MutexLock lock(mu_);
  session->has_delegations.store(holds, std::memory_order_relaxed);
  std::vector<std::weak_ptr<Session>>& sessions = holders_[session->client_id];
  std::erase_if(sessions,
                [&](const auto& each) { return each.expired() || each.lock() == session; });
  if (holds) {
    sessions.push_back(session);
    if (held_file_systems_.insert(session->fs_id).second && on_holders_grown_) on_holders_grown_();
  } else if (sessions.empty()) {
    holders_.erase(session->client_id);
  }
}

void SessionTable::WatchHolders(absl::AnyInvocable<void()> grown) {
  MutexLock lock(mu_);
  on_holders_grown_ = std::move(grown);
}

void SessionTable::Succeed(const std::shared_ptr<Session>& session) {
  if (FindHolder(session->client_id) != nullptr) NoteGrant(session);
}

std::shared_ptr<Session> SessionTable::FindHolder(uint64_t client_id) const {
  MutexLock lock(mu_);
  const auto it = holders_.find(client_id);
  return it == holders_.end() ? nullptr : BestToCall(it->second);
}

std::vector<std::shared_ptr<Session>> SessionTable::Holders() const {
  std::vector<std::shared_ptr<Session>> holders;
  MutexLock lock(mu_);
  for (const auto& [client, sessions] : holders_) {
    if (auto session = BestToCall(sessions)) holders.push_back(std::move(session));
  }
  return holders;
}

absl::flat_hash_set<FileSystemId> SessionTable::FileSystemsOfHolders() const {
  MutexLock lock(mu_);
  return held_file_systems_;
}

std::vector<std::shared_ptr<Session>> SessionTable::TakeUsed() {
  std::vector<std::shared_ptr<Session>> used;
  MutexLock lock(mu_);
  for (const auto& [id, session] : sessions_) {
    if (session->used.exchange(false, std::memory_order_relaxed)) used.push_back(session);
  }
  return used;
}

void SessionTable::NoteMinorZeroUse(FileSystemId fs_id) {
  MutexLock lock(mu_);
  minor_zero_uses_.insert(fs_id);
}

absl::flat_hash_set<FileSystemId> SessionTable::TakeMinorZeroUses() {
  MutexLock lock(mu_);
  return std::exchange(minor_zero_uses_, {});
}

void SessionTable::EvictIdle(int64_t idle_ms) {
  const int64_t oldest = clock_->AwakeMs() - idle_ms;
  MutexLock lock(mu_);
  absl::erase_if(sessions_, [oldest](const auto& entry) {
    // A session that somebody holds may have a request running: its slots must stay one.
    const bool idle = entry.second->last_used_ms.load(std::memory_order_relaxed) < oldest;
    return idle && entry.second.use_count() == 1;
  });
  held_file_systems_.clear();
  for (auto& [client, holders] : holders_) {
    std::erase_if(holders, [](const auto& holder) { return holder.expired(); });
    for (const std::weak_ptr<Session>& holder : holders) {
      if (const auto session = holder.lock()) held_file_systems_.insert(session->fs_id);
    }
  }
  absl::erase_if(holders_, [](const auto& entry) { return entry.second.empty(); });
}

size_t SessionTable::size() const {
  MutexLock lock(mu_);
  return sessions_.size();
}

}  // namespace openefs::nfs4
