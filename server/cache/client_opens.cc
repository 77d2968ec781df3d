#include "server/cache/client_opens.h"

#include <algorithm>

#include "metadata/client/open_stateids.h"
#include "metadata/contract/inode_leases.h"

namespace openefs::cache {
namespace {

// An OPEN looks through them, and one for the leader lists those of its owner.
constexpr size_t kMostLocalOpensOfClient = 64;
// Beyond so many, a closed file may count as open until the claim ends, and is opened at the
// leader.
constexpr size_t kMostLateCloses = 128;
// With the nodes or slots of their maps.
constexpr size_t kLocalOpenBytes = 320;
constexpr size_t kLeaderOpenBytes = 128;
constexpr size_t kClientBytes = 512;
// A LOCK has to end the claim first, and a client that has locked is likely to lock again.
constexpr int64_t kPausesAfterLock = 60;  // in first backoffs

bool Succeeded(const pb::SegmentResponse& response, int position) {
  return position < response.results_size() && response.results(position).error() == pb::FS_OK;
}

bool MakesNewFile(const pb::Open& open) {
  return open.create_mode() == pb::Open::GUARDED || open.create_mode() == pb::Open::EXCLUSIVE;
}

// The file that the OPEN at `position` names by handle, or else `target`.
InodeId TargetOf(const pb::SegmentRequest& request, int position, InodeId target) {
  if (request.operations(position).open().claim() != pb::Open::CURRENT_FILE) return target;
  return position == 0 ? request.registers().current().inode()
                       : request.operations(position - 1).put_file().file().inode();
}

bool IsReturned(const pb::ChangeLeases& change, InodeId inode) {
  return std::ranges::any_of(change.returned_blocks(), [inode](const pb::LeasedBlock& returned) {
    return returned.block() == metadata::BlockOf(inode) &&
           metadata::DecodeInodeSet(returned.inodes())[metadata::PlaceInBlock(inode)];
  });
}

}  // namespace

ClientOpens::Client* ClientOpens::FindClient(uint64_t client_id) {
  const auto found = clients_.find(client_id);
  return found == clients_.end() ? nullptr : &found->second;
}

ClientOpens::Client* ClientOpens::AddClient(uint64_t client_id) {
  Allowance::Share memory = shared_.allowance.Take(kClientBytes);
  if (memory == nullptr || std::ssize(clients_) >= metadata::kMaxClientsPerHolder) return nullptr;
  Client& client = clients_.emplace(client_id, Client{.memory = std::move(memory)}).first->second;
  Renumber(&client);
  return &client;
}

void ClientOpens::End(uint64_t client_id, Client* client, int64_t now_ms) {
  if (std::exchange(client->is_ending, true)) return;
  wanted_.erase(client_id);
  if (client->claim == Claim::kNone) return Renumber(client);
  shared_.BackOff(&client->backoff, now_ms);
  returns_.insert(client_id);
}

// Whatever is still on its way with the old number recalls the next claim.
void ClientOpens::Renumber(Client* client) {
  local_opens_ -= static_cast<int>(client->local.size());
  *client = {.memory = std::move(client->memory),
             .number = shared_.random.Next64() | 1,
             .seen_ms = client->seen_ms,
             .backoff = client->backoff,
             .after_lock = client->after_lock};
}

// ---- serving

bool ClientOpens::IsLocal(uint64_t client_id, uint64_t state) const {
  const auto client = clients_.find(client_id);
  return client != clients_.end() && client->second.local.contains(state);
}

bool ClientOpens::WantClaim(uint64_t client_id, int64_t now_ms) {
  Client* const client = FindClient(client_id);
  if (client == nullptr) return false;
  client->seen_ms = client->wanted_ms = now_ms;
  if (client->claim == Claim::kNone && client->may_be_claimed && client->backoff.IsOver(now_ms) &&
      client->after_lock.IsOver(now_ms)) {
    wanted_.insert(client_id);
  }
  return client->IsClaimed();
}

bool ClientOpens::Serve(const pb::SegmentRequest& request, const ReadOnlySegment& segment,
                        const LeasedResult& result, int64_t now_ms, pb::Stateid* opened) {
  Client* const client = FindClient(metadata::SessionClientOf(request));
  if (client == nullptr) return false;
  if (segment.open_at != ReadOnlySegment::kNone) {
    const std::string& owner = request.operations(segment.open_at).open().owner().owner();
    return client->IsClaimed() && Open(request, owner, result, now_ms, client, opened);
  }
  const auto is_usable = [&](const NamedOpen& named) {
    const auto local = client->local.find(named.state);
    return local != client->local.end() && named.Accepts(local->second.open.seqid()) &&
           local->second.open.file().inode() == result.file.inode();
  };
  if (segment.read.state != 0 && !is_usable(segment.read)) return false;
  if (segment.closed.state == 0) return true;
  if (!is_usable(segment.closed) || client->local.at(segment.closed.state).is_registering)
    return false;
  client->local.erase(segment.closed.state);
  --local_opens_;
  return true;
}

bool ClientOpens::Open(const pb::SegmentRequest& request, const std::string& owner,
                       const LeasedResult& result, int64_t now_ms, Client* client,
                       pb::Stateid* opened) {
  const InodeId inode = result.file.inode();
  for (const auto& [id, opening] : client->openings) {
    const bool may_be_same = opening.inode == 0 || opening.inode == inode;
    if (may_be_same && opening.owner == owner && now_ms >= opening.from_ms) return false;
  }
  auto local = std::ranges::find_if(client->local, [&](const auto& each) {
    return each.second.open.file().inode() == inode && each.second.open.owner() == owner;
  });
  if (local == client->local.end()) {
    Allowance::Share memory = shared_.allowance.Take(kLocalOpenBytes + owner.size());
    if (memory == nullptr || client->opens_of_inode.contains(inode) ||
        client->local.size() >= kMostLocalOpensOfClient ||
        local_opens_ >= metadata::kMaxOpensPerChange) {
      return false;
    }
    const uint64_t state = shared_.random.Next64() | metadata::kLeasedStateBit;
    local =
        client->local.emplace(state, LocalOpen{.memory = std::move(memory), .opened_ms = now_ms})
            .first;
    ++local_opens_;
    pb::LeasedOpen& open = local->second.open;
    open.set_client_id(metadata::SessionClientOf(request));
    open.set_state(state);
    open.set_owner(owner);
    *open.mutable_file() = result.file;
  } else if (local->second.is_due || local->second.is_registering) {
    return false;
  }
  pb::LeasedOpen& open = local->second.open;
  open.set_seqid(metadata::NextSeqid(open.seqid()));
  open.set_opened_in(metadata::DigestOfSlot(request));
  open.mutable_grounds()->MergeFrom(result.grounds);
  ++shared_.stats.local_opens;
  *opened = metadata::StateidOfOpen(open.state(), open.seqid());
  return true;
}

// ---- segments for the leader

bool ClientOpens::AddLeaderOpen(Client* client, uint64_t state, InodeId inode) {
  if (client->at_leader.contains(state)) return true;
  Allowance::Share memory = shared_.allowance.Take(kLeaderOpenBytes);
  if (memory == nullptr || client->at_leader.size() >= metadata::kMaxOpensOfClaimedClient)
    return false;
  client->at_leader.emplace(state, LeaderOpen{std::move(memory), inode});
  ++client->opens_of_inode[inode];
  return true;
}

void ClientOpens::RemoveLeaderOpen(Client* client, uint64_t state) {
  const auto open = client->at_leader.find(state);
  if (open == client->at_leader.end()) return;
  const InodeId inode = open->second.inode;
  if (--client->opens_of_inode.at(inode) == 0) client->opens_of_inode.erase(inode);
  client->at_leader.erase(open);
}

bool ClientOpens::RegisterConcerned(const pb::SegmentRequest& request, InodeId target) {
  Client* const client = FindClient(metadata::SessionClientOf(request));
  if (client == nullptr || client->local.empty()) return false;
  const auto named = metadata::LeasedOpensNamedBy(request);
  const auto is_opened_again = [&](const pb::LeasedOpen& local) {
    for (int i = 0; i < request.operations_size(); ++i) {
      const pb::Operation& operation = request.operations(i);
      if (operation.has_open() && operation.open().owner().owner() == local.owner() &&
          TargetOf(request, i, target) == local.file().inode()) {
        return true;
      }
    }
    return false;
  };
  bool must_wait = false;
  for (auto& [state, local] : client->local) {
    if (std::ranges::find(named, state) == named.end() && !is_opened_again(local.open)) continue;
    must_wait = local.is_due = true;
    has_due_opens_ |= !local.is_registering;
  }
  return must_wait;
}

std::optional<ClientOpens::Ticket> ClientOpens::Forward(pb::SegmentRequest* request, InodeId target,
                                                        int64_t now_ms) {
  const uint64_t client_id = metadata::SessionClientOf(*request);
  Client* client = FindClient(client_id);
  if (client == nullptr) client = AddClient(client_id);
  if (client == nullptr) return std::nullopt;
  client->seen_ms = now_ms;
  if (metadata::TakesLock(*request)) {
    const int64_t pause_ms = kPausesAfterLock * shared_.options.first_backoff_ms;
    client->after_lock.Extend(now_ms, pause_ms, pause_ms);
    End(client_id, client, now_ms);
    return std::nullopt;
  }
  Ticket ticket{.client_id = client_id, .number = client->number};
  bool is_understood = true;
  for (int i = 0; i < request->operations_size(); ++i) {
    const pb::Operation& operation = request->operations(i);
    // The last current file has to tell which file was opened.
    is_understood &= ticket.open_at == ReadOnlySegment::kNone || !SetsCurrentFile(operation);
    if (operation.has_open()) ticket.open_at = i;
    if (!operation.has_close() && !operation.has_open_downgrade()) continue;
    const std::optional<NamedOpen> named = ResolveOpen(
        *request, i,
        operation.has_close() ? operation.close().stateid() : operation.open_downgrade().stateid());
    is_understood &= named.has_value();
    if (named.has_value() && operation.has_close()) ticket.closes.emplace_back(i, named->state);
  }
  if (!is_understood) {  // without the number it waits until a claim has ended
    End(client_id, client, now_ms);
    return std::nullopt;
  }
  request->set_claim(client->number);
  if (ticket.open_at != ReadOnlySegment::kNone)
    ForwardOpen(client, request, target, now_ms, &ticket);
  return ticket;
}

void ClientOpens::ForwardOpen(Client* client, pb::SegmentRequest* request, InodeId target,
                              int64_t now_ms, Ticket* ticket) {
  const pb::Open& open = request->operations(ticket->open_at).open();
  for (const auto& [state, local] : client->local) {
    if (local.open.owner() != open.owner().owner()) continue;
    pb::OpenOfInode* const listed = request->add_local_opens();
    listed->set_state(state);
    listed->set_inode(local.open.file().inode());
  }
  // A new file is not leased before it has been quiet.
  const int64_t from_ms = now_ms + (MakesNewFile(open) ? shared_.options.quiet_ms / 2 : 0);
  target = TargetOf(*request, ticket->open_at, target);
  ticket->opening = ++last_opening_;
  client->openings.emplace(ticket->opening, Opening{open.owner().owner(), target, from_ms});
}

void ClientOpens::OnAnswer(const Ticket& ticket, const pb::SegmentResponse* response,
                           int64_t now_ms) {
  Client* const client = FindClient(ticket.client_id);
  if (client == nullptr || client->number != ticket.number) return;
  client->openings.erase(ticket.opening);
  const bool opens = ticket.open_at != ReadOnlySegment::kNone;
  if (response == nullptr) {
    if (opens) End(ticket.client_id, client, now_ms);  // it may run at any time from now on
    return;
  }
  if (Succeeded(*response, ticket.open_at)) {
    const pb::OpenResult& opened = response->results(ticket.open_at).open();
    const pb::FileRef& file = response->registers().current();
    client->may_be_claimed = opened.may_be_claimed();
    if (file.snapshot() == 0 &&
        !AddLeaderOpen(client, metadata::OpenNamedBy(opened.stateid()), file.inode())) {
      return End(ticket.client_id, client, now_ms);
    }
  }
  for (const auto& [position, state] : ticket.closes) {
    if (!Succeeded(*response, position)) continue;
    RemoveLeaderOpen(client, state);
    if (client->claim == Claim::kRequested && client->closed_since_request.size() < kMostLateCloses)
      client->closed_since_request.push_back(state);
  }
}

// ---- changes of the leases

void ClientOpens::NoteRecall(uint64_t client_id, int64_t now_ms) {
  Client* const client = FindClient(client_id);
  if (client == nullptr || client->claim == Claim::kNone) {
    returns_.insert(client_id);  // a grant that was never reported
    return;
  }
  if (!client->is_ending) ++shared_.stats.recalls;
  End(client_id, client, now_ms);
}

void ClientOpens::Tend(int64_t now_ms) {
  for (auto next = clients_.begin(); next != clients_.end();) {
    auto& [client_id, client] = *next;
    for (auto& [state, local] : client.local) {
      local.is_due |= now_ms - local.opened_ms >= shared_.options.register_after_ms;
      has_due_opens_ |= local.is_due && !local.is_registering;
    }
    const int64_t idle_since_ms = now_ms - shared_.options.idle_claim_ms;
    if (client.claim != Claim::kNone && client.wanted_ms <= idle_since_ms)
      End(client_id, &client, now_ms);
    const bool is_gone = client.claim == Claim::kNone && client.seen_ms <= idle_since_ms &&
                         client.after_lock.IsOver(now_ms);
    if (is_gone) wanted_.erase(client_id);
    next = is_gone ? clients_.erase(next) : std::next(next);
  }
}

void ClientOpens::Fill(pb::ChangeLeases* change) {
  while (!returns_.empty() && change->returned_clients_size() < metadata::kMaxClientsPerHolder) {
    const uint64_t client_id = returns_.extract(returns_.begin()).value();
    change->add_returned_clients(client_id);
    wanted_.erase(client_id);
    // A recall that was noted before the claim was granted ends it, too.
    if (Client* const client = FindClient(client_id)) client->is_ending = true;
  }
  FillOpens(change);
  while (!wanted_.empty() && change->wanted_clients_size() < metadata::kMaxWantedPerChange) {
    const uint64_t client_id = wanted_.extract(wanted_.begin()).value();
    Client& client = clients_.at(client_id);
    client.claim = Claim::kRequested;
    pb::ClientClaim* const claim = change->add_wanted_clients();
    claim->set_client_id(client_id);
    claim->set_number(client.number);
  }
}

void ClientOpens::FillOpens(pb::ChangeLeases* change) {
  has_due_opens_ = false;
  for (auto& [client_id, client] : clients_) {
    for (auto& [state, local] : client.local) {
      const bool is_recalled =
          change->leaves() || client.is_ending || IsReturned(*change, local.open.file().inode());
      if (!local.is_due && !is_recalled) continue;
      local.is_registering = true;
      *change->add_opens() = local.open;
      ++shared_.stats.registered_opens;
    }
  }
}

void ClientOpens::OnChanged(const pb::ChangeLeases& change, const pb::LeasesResult& result,
                            int64_t now_ms) {
  for (const pb::LeasedOpen& open : change.opens()) {
    Client* const client = FindClient(open.client_id());
    if (client == nullptr || client->local.erase(open.state()) == 0) continue;
    --local_opens_;
    if (!AddLeaderOpen(client, open.state(), open.file().inode()))
      End(open.client_id(), client, now_ms);
  }
  for (const uint64_t client_id : change.returned_clients()) {
    returns_.erase(client_id);
    wanted_.erase(client_id);
    if (Client* const client = FindClient(client_id)) Renumber(client);
  }
  for (const pb::LeasesResult::Client& granted : result.clients()) {
    Client* const client = FindClient(granted.client_id());
    if (client == nullptr || client->claim != Claim::kRequested) continue;
    client->claim = Claim::kHeld;
    const std::vector<uint64_t> closed = std::exchange(client->closed_since_request, {});
    const auto fits = [&](const pb::OpenOfInode& open) {
      return std::ranges::find(closed, open.state()) != closed.end() ||
             AddLeaderOpen(client, open.state(), open.inode());
    };
    if (!std::ranges::all_of(granted.opens(), fits)) End(granted.client_id(), client, now_ms);
  }
  for (const pb::ClientClaim& wanted : change.wanted_clients()) {
    Client* const client = FindClient(wanted.client_id());
    if (client != nullptr && client->claim == Claim::kRequested)
      End(wanted.client_id(), client, now_ms);  // refused
  }
}

void ClientOpens::DropAll() {
  for (auto& [client_id, client] : clients_) {
    if (client.claim != Claim::kNone || client.is_ending) Renumber(&client);
  }
  wanted_.clear();
  returns_.clear();
  has_due_opens_ = false;
}

}  // namespace openefs::cache
