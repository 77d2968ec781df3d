#include "server/nfs4/back_channel.h"

#include <utility>

#include "server/rpc/await.h"

namespace openefs::nfs4 {
namespace {

// A client has no more delegations than a thousand (metadata/state/limits.h). What is forgotten
// beyond it is called once more than necessary.
constexpr size_t kMostRemembered = 2'000;

// Calls that the client counts differently at first: the one before may have reached it unanswered.
constexpr int kTries = 2;

}  // namespace

void BackChannel::Configure(const pb::ChannelAttributes& attributes, bool made_here) {
  MutexLock lock(mu_);
  if (std::exchange(configured_, true)) return;
  attributes_ = attributes;
  if (made_here) slot_ = 0;
  may_answer_ = !made_here;
}

void BackChannel::SetSecurity(const pb::ChannelAttributes& how) {
  MutexLock lock(mu_);
  attributes_.set_callback_program(how.callback_program());
  attributes_.set_callback_flavor(how.callback_flavor());
  attributes_.set_callback_credentials(how.callback_credentials());
}

rpc::Callback BackChannel::CallOf(uint32_t procedure) const {
  return {.program = attributes_.callback_program(),
          .version = kCallbackVersion,
          .procedure = procedure,
          .flavor = attributes_.callback_flavor(),
          .credentials = attributes_.callback_credentials(),
          .arguments = ""};
}

void BackChannel::Bind(std::weak_ptr<rpc::CallbackPath> path) {
  const std::shared_ptr<rpc::CallbackPath> client = path.lock();
  if (client == nullptr) return;
  rpc::Callback question;
  {
    MutexLock lock(mu_);
    path_ = path;
    up_ = false;
    question = CallOf(kProcCbNull);
  }
  client->CallBack(std::move(question), [self = shared_from_this(), path](auto answer) {
    if (answer.ok()) self->SetUp(path, true);
  });
}

bool BackChannel::IsCurrent(const std::weak_ptr<rpc::CallbackPath>& path) const {
  return !path.owner_before(path_) && !path_.owner_before(path);
}

void BackChannel::SetUp(const std::weak_ptr<rpc::CallbackPath>& path, bool up) {
  MutexLock lock(mu_);
  if (IsCurrent(path)) up_ = up;
  may_answer_ |= up;
}

bool BackChannel::up() const {
  MutexLock lock(mu_);
  return up_ && !lost_ && !path_.expired();
}

bool BackChannel::awaits_bind() const {
  MutexLock lock(mu_);
  return may_answer_ && !lost_ && path_.expired();
}

bool BackChannel::lost() const {
  MutexLock lock(mu_);
  return lost_;
}

bool BackChannel::Add(RecalledDelegation recalled, int64_t now_ms) {
  MutexLock lock(mu_);
  if (waiting_.size() >= kMostRemembered) return false;  // a slow client: it is found again
  if (again_ms_.size() >= kMostRemembered) again_ms_.clear();
  int64_t& again_ms = again_ms_[recalled.id];
  if (now_ms < again_ms) return false;
  again_ms = now_ms + kAgainMs;
  waiting_.push_back(std::move(recalled));
  return !std::exchange(taken_out_, true);
}

bool BackChannel::Add(LockNotice notice) {
  MutexLock lock(mu_);
  if (notices_.size() >= kMostRemembered) return false;
  notices_.push_back(std::move(notice));
  return !std::exchange(taken_out_, true);
}

bool BackChannel::has_room_for_notice() const {
  MutexLock lock(mu_);
  return notices_.size() < kMostRemembered;
}

std::optional<Callback> BackChannel::Next() {
  MutexLock lock(mu_);
  if (!up_) {  // recalls are found again once the client has bound a connection
    waiting_.clear();
    again_ms_.clear();
    notices_.clear();
  }
  taken_out_ = !waiting_.empty() || !notices_.empty();
  if (!taken_out_) return std::nullopt;
  const auto take = [](auto& queue) {
    Callback next = std::move(queue.front());
    queue.pop_front();
    return next;
  };
  return waiting_.empty() ? take(notices_) : take(waiting_);
}

void BackChannel::Forget(uint64_t id) {
  MutexLock lock(mu_);
  again_ms_.erase(id);
}

bool BackChannel::has_slot() const {
  MutexLock lock(mu_);
  return slot_.has_value();
}

void BackChannel::SetSlot(uint32_t slot) {
  MutexLock lock(mu_);
  slot_ = slot;
  sequence_id_ = 0;
  if (slot >= attributes_.max_requests()) lost_ = true;  // others have used all of them
}

std::optional<BackChannel::Outcome> BackChannel::Judge(const std::weak_ptr<rpc::CallbackPath>& path,
                                                       const RecallAnswer& answer) {
  MutexLock lock(mu_);
  switch (answer.sequence) {
    case NFS4_OK:
      ++sequence_id_;
      return answer.recall == NFS4_OK ? Outcome::kTold : Outcome::kRefused;
    case NFS4ERR_RETRY_UNCACHED_REP:
    case NFS4ERR_SEQ_FALSE_RETRY:
      ++sequence_id_;  // the call before had reached the client
      return std::nullopt;
    case NFS4ERR_SEQ_MISORDERED:
    case NFS4ERR_BADSLOT:
      lost_ = true;
      return Outcome::kUnanswered;
    default:
      // No recall gets past CB_SEQUENCE on this connection.
      if (answer.sequence != NFS4ERR_DELAY && IsCurrent(path)) up_ = false;
      return Outcome::kRefused;
  }
}

boost::asio::awaitable<BackChannel::Outcome> BackChannel::Call(std::string_view session_id,
                                                               Callback callback) {
  const RecalledDelegation* const recalled = std::get_if<RecalledDelegation>(&callback);
  Outcome outcome = Outcome::kUnanswered;
  for (int tries = 0; tries < kTries; ++tries) {
    std::weak_ptr<rpc::CallbackPath> path;
    rpc::Callback call;
    {
      MutexLock lock(mu_);
      path = path_;
      call = CallOf(kProcCbCompound);
      const uint32_t minor_version = attributes_.minor_two() ? 2 : 1;
      const CallbackTurn turn{session_id, slot_.value_or(0), sequence_id_ + 1, minor_version};
      call.arguments = recalled != nullptr ? EncodeRecall(turn, recalled->stateid, recalled->handle)
                                           : EncodeLockNotice(turn, std::get<LockNotice>(callback));
    }
    const std::shared_ptr<rpc::CallbackPath> client = path.lock();
    if (client == nullptr) break;
    const auto results = co_await rpc::Await<absl::StatusOr<Buffer>>(
        [&](auto done) { client->CallBack(std::move(call), std::move(done)); });
    std::optional<RecallAnswer> answer;
    const uint32_t operation = recalled != nullptr ? OP_CB_RECALL : OP_CB_NOTIFY_LOCK;
    if (results.ok()) answer = DecodeRecallAnswer(*results, operation);
    if (!answer.has_value()) {
      SetUp(path, false);
      break;
    }
    if (const std::optional<Outcome> judged = Judge(path, *answer); judged.has_value()) {
      outcome = *judged;
      break;
    }
  }
  if (recalled != nullptr && outcome != Outcome::kTold) Forget(recalled->id);
  co_return outcome;
}

}  // namespace openefs::nfs4
