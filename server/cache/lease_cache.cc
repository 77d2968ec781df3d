#include "server/cache/lease_cache.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/functional/any_invocable.h"
#include "absl/strings/str_cat.h"
#include "common/check.h"
#include "common/mutex.h"
#include "common/shards.h"
#include "metadata/client/open_stateids.h"
#include "server/cache/holder.h"
#include "server/cache/known_opens.h"
#include "server/cache/lease_clock.h"
#include "server/cache/read_only_segment.h"
#include "server/cache/result_table.h"

namespace openefs::cache {
namespace {

using Response = Holder::Response;

// A read plan says whether the life cycle has to hear of the read, which depends on the minute.
constexpr int64_t kKeepReadPlansMs = 30'000;
// A cache too small for its bookkeeping could hold no lease.
constexpr size_t kLeastAllowanceBytes = size_t{256} << 10;
constexpr size_t kFileSystemBytes = 1'024;

// One Execute until its callback runs.
struct Pending {
  std::unique_ptr<pb::SegmentRequest> request;
  LeaseCache::Caller caller;
  metadata::SegmentCallback done;
  std::optional<ReadOnlySegment> segment;
  std::string key = {};
  // Of a miss.
  pb::LeasedRead read = {};
  uint64_t epoch = 0;
  InodeId target = 0;  // that its OPEN will find; 0: not known
};
using PendingPtr = std::unique_ptr<Pending>;

bool ConcernsOpens(const pb::SegmentRequest& request) {
  return metadata::DependsOnClaim(request) ||
         (metadata::SessionClientOf(request) != 0 && metadata::TakesLock(request));
}

// Who has to hear the leader's answer to a segment.
struct Outstanding {
  std::optional<ClientOpens::Ticket> ticket;
  std::optional<KnownOpens::Candidate> open;
};

// Calls and callbacks, which run once the lock is released.
class Deferrals {
 public:
  ~Deferrals() {
    for (auto& action : actions_) action();
  }
  void Add(absl::AnyInvocable<void()> action) { actions_.push_back(std::move(action)); }

 private:
  absl::InlinedVector<absl::AnyInvocable<void()>, 2> actions_;
};

class LeaseCacheImpl final : public LeaseCache,
                             public std::enable_shared_from_this<LeaseCacheImpl> {
 public:
  LeaseCacheImpl(const LeaseCacheOptions& options, Send send, const Clock* clock, uint64_t seed)
      : send_(std::move(send)),
        faults_(options.faults),
        clock_(clock),
        shared_{options, Allowance(std::max(options.max_bytes / 8, kLeastAllowanceBytes)),
                SeededRandom(seed)},
        results_(options.max_bytes - options.max_bytes / 8) {}

  void Execute(std::unique_ptr<pb::SegmentRequest> request, Caller caller,
               metadata::SegmentCallback done) override {
    const FileSystemId fs_id = request->fs_id();
    if (fs_id == 0 || IsSharded(fs_id)) return send_(std::move(request), std::move(done));
    std::optional<ReadOnlySegment> segment = ReadOnlySegment::Of(*request);
    if (!segment.has_value() && !ConcernsOpens(*request)) {
      return send_(std::move(request), std::move(done));
    }
    auto pending = std::make_unique<Pending>(
        Pending{std::move(request), caller, std::move(done), std::move(segment)});
    if (pending->segment.has_value()) pending->key = KeyOf(*pending);
    Deferrals later;
    MutexLock lock(mu_);
    const int64_t now_ms = NowMs();
    FileSystem* const fs = FindOrAdd(*pending->request);
    if (fs == nullptr) return SendToLeader(std::move(pending), {}, &later);
    if (pending->segment.has_value()) {
      Read(*fs, std::move(pending), now_ms, &later);
    } else {
      Forward(*fs, std::move(pending), now_ms, &later);
    }
    SendDue(fs_id, *fs, now_ms, &later);
  }

  void Tend() override {
    Deferrals later;
    MutexLock lock(mu_);
    const int64_t now_ms = NowMs();
    for (auto& [fs_id, fs] : file_systems_) {
      fs.holder.Tend(now_ms);
      fs.opens.DropExpired(now_ms);
      SendDue(fs_id, fs, now_ms, &later);
    }
    std::erase_if(file_systems_, [](const auto& each) {
      return each.second.holder.IsIdle() && each.second.opens.empty() &&
             each.second.waiting.empty();
    });
    if (file_systems_.empty() && results_.bytes() != 0) results_.Clear();
  }

  void Leave() override {
    Deferrals later;
    MutexLock lock(mu_);
    is_leaving_ = true;
    for (auto& [fs_id, fs] : file_systems_) {
      fs.holder.Stop();
      SendDue(fs_id, fs, NowMs(), &later);
    }
  }

  bool HasLeft() const override {
    MutexLock lock(mu_);
    return std::ranges::all_of(file_systems_,
                               [](const auto& each) { return each.second.holder.has_left(); });
  }

  Stats stats() const override {
    MutexLock lock(mu_);
    Stats stats = shared_.stats;
    for (const auto& [fs_id, fs] : file_systems_) stats.blocks += fs.holder.blocks().size();
    stats.bytes = results_.bytes() + shared_.allowance.used();
    return stats;
  }

 private:
  struct FileSystem {
    FileSystem(Allowance::Share share, SharedState* shared, const pb::SegmentRequest& first)
        : memory(std::move(share)),
          holder(shared, first.fs_id(), first.group()),
          opens(&shared->allowance) {}

    Allowance::Share memory;
    Holder holder;
    KnownOpens opens;
    std::vector<PendingPtr> waiting;  // until the opens that they concern are registered
  };
  using TakeResponse = void (Holder::*)(const Holder::Call&, const Response&, int64_t);

  int64_t NowMs() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) { return clock_.NowMs(); }

  std::string KeyOf(const Pending& pending) const {
    if (faults_.Injects(PlantedBug::kCacheIgnoresCredentials)) return pending.segment->question;
    const std::string& question = pending.segment->question;
    const pb::Credentials& credentials = pending.request->credentials();
    const auto length = static_cast<uint32_t>(question.size());
    const auto& gids = credentials.gids();
    const uint32_t head[] = {length, credentials.uid(), credentials.gid(),
                             static_cast<uint32_t>(gids.size())};
    // Unlike varints, raw gids cost next to nothing for a user in hundreds of groups.
    const absl::string_view groups(reinterpret_cast<const char*>(gids.data()),
                                   gids.size() * sizeof(uint32_t));
    return absl::StrCat(absl::string_view(reinterpret_cast<const char*>(head), sizeof(head)),
                        question, groups, credentials.root_path());
  }

  FileSystem* Find(FileSystemId fs_id) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    const auto found = file_systems_.find(fs_id);
    return found == file_systems_.end() ? nullptr : &found->second;
  }

  FileSystem* FindOrAdd(const pb::SegmentRequest& request) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    if (FileSystem* const known = Find(request.fs_id())) return known;
    Allowance::Share memory = shared_.allowance.Take(kFileSystemBytes);
    if (memory == nullptr || is_leaving_) return nullptr;
    return &file_systems_.try_emplace(request.fs_id(), std::move(memory), &shared_, request)
                .first->second;
  }

  // ---- reads

  bool HasHeld(Holder& holder, absl::Span<const InodeId> inodes, uint64_t epoch, int64_t now_ms)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return std::ranges::all_of(
        inodes, [&](InodeId inode) { return holder.blocks().HasHeldSince(inode, epoch, now_ms); });
  }

  // False: some of the inodes are not held, which counts towards requesting their blocks.
  bool Need(Holder& holder, absl::Span<const InodeId> inodes, int64_t now_ms)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    bool holds_all = true;
    for (const InodeId inode : inodes) {
      if (holder.blocks().HasHeldSince(inode, shared_.epoch, now_ms)) continue;
      holder.blocks().NoteMiss(inode, now_ms);
      holds_all = false;
    }
    return holds_all;
  }

  // As far as its session and its opens go.
  static bool MayServe(ClientOpens& opens, const Pending& pending, int64_t now_ms) {
    const ReadOnlySegment& segment = *pending.segment;
    const LeaseCache::Caller& caller = pending.caller;
    const uint64_t client = metadata::SessionClientOf(*pending.request);
    if (segment.open_at != ReadOnlySegment::kNone)
      return opens.WantClaim(client, now_ms) && !caller.needs_leader && !caller.may_be_retry;
    // A local open is young, and the session was checked shortly before it.
    if (segment.closed.state != 0) return opens.IsLocal(client, segment.closed.state);
    return !caller.needs_leader || opens.IsLocal(client, segment.read.state);
  }

  void Read(FileSystem& fs, PendingPtr pending, int64_t now_ms, Deferrals* later)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    Holder& holder = fs.holder;
    const bool holds_handles = Need(holder, pending->segment->handles, now_ms);
    if (!holds_handles || !holder.IsValid(now_ms) || !MayServe(holder.opens(), *pending, now_ms)) {
      return ForwardRead(fs, std::move(pending), now_ms, later);
    }
    const LeasedResultPtr result = results_.Find(pending->key);
    if (result != nullptr && now_ms < result->expires_ms) {
      if (result->answer.empty()) {
        // The replica is asked again once a grant has brought what was missing.
        if (result->inodes.empty() || !Need(holder, result->inodes, now_ms))
          return ForwardRead(fs, std::move(pending), now_ms, later);
      } else if (HasHeld(holder, result->inodes, result->epoch, now_ms)) {
        return Answer(fs, std::move(pending), result, nullptr, now_ms, later);
      }
    }
    pending->read = holder.NextRead(now_ms);
    pending->epoch = shared_.epoch;
    AskReplica(std::move(pending), later);
  }

  void AskReplica(PendingPtr pending, Deferrals* later) {
    later->Add([this, pending = std::move(pending)]() mutable {
      auto request = std::make_unique<pb::SegmentRequest>();
      OPENEFS_CHECK(request->ParseFromString(pending->segment->question));
      request->set_fs_id(pending->request->fs_id());
      request->set_group(pending->request->group());
      *request->mutable_credentials() = pending->request->credentials();
      *request->mutable_leased_read() = pending->read;
      send_(std::move(request),
            [self = shared_from_this(), pending = std::move(pending)](Response response) mutable {
              if (!response.ok()) return pending->done(std::move(response));
              self->OnReplicaAnswer(std::move(pending), *std::move(response));
            });
    });
  }

  // Without `answer`, which only the leases can make valid.
  std::shared_ptr<LeasedResult> ResultOf(const Pending& pending,
                                         const pb::SegmentResponse& answer) const {
    auto result = std::make_shared<LeasedResult>();
    result->key = pending.key;
    result->epoch = pending.epoch;
    const pb::LeasedReadResult& read = answer.leased_read();
    if (read.outcome() != pb::LeasedReadResult::READ || !pending.segment->IsSettledBy(answer))
      return result;
    result->inodes.assign(read.inodes().begin(), read.inodes().end());
    if (faults_.Injects(PlantedBug::kFollowerReadsUnleased))
      result->inodes = pending.segment->handles;
    if (answer.results().rbegin()->error() != pb::FS_OK) return result;
    result->file = answer.registers().current();
    if (const int open_at = pending.segment->open_at; open_at != ReadOnlySegment::kNone)
      result->grounds = answer.results(open_at).open().grounds();
    return result;
  }

  void OnReplicaAnswer(PendingPtr pending, std::unique_ptr<pb::SegmentResponse> answer) {
    const std::shared_ptr<LeasedResult> result = ResultOf(*pending, *answer);
    const pb::LeasedReadResult read = std::move(*answer->mutable_leased_read());
    answer->mutable_leased_read()->Clear();
    std::string serialized = result->inodes.empty() ? "" : answer->SerializeAsString();
    const FileSystemId fs_id = pending->request->fs_id();
    Deferrals later;
    MutexLock lock(mu_);
    const int64_t now_ms = NowMs();
    FileSystem* const fs = Find(fs_id);
    if (fs == nullptr) return SendToLeader(std::move(pending), {}, &later);
    Holder& holder = fs->holder;
    const NodeId asked = pending->read.replica();
    if (asked != 0 && asked != read.replica()) holder.AvoidReplica(now_ms);
    if (read.outcome() == pb::LeasedReadResult::BEHIND && asked != 0) {
      pending->read.clear_replica();
      return AskReplica(std::move(pending), &later);
    }
    if (faults_.Injects(PlantedBug::kCacheLateReply)) result->epoch = shared_.epoch;
    if (!result->inodes.empty() && Need(holder, result->inodes, now_ms) &&
        HasHeld(holder, result->inodes, result->epoch, now_ms) && holder.IsValid(now_ms)) {
      result->answer = std::move(serialized);
      if (pending->segment->read_at != ReadOnlySegment::kNone)
        result->expires_ms = now_ms + kKeepReadPlansMs;
      Answer(*fs, std::move(pending), result, std::move(answer), now_ms, &later);
    } else {
      result->expires_ms = now_ms + shared_.options.first_backoff_ms;
      AnswerWithoutLease(*fs, std::move(pending), read, std::move(answer), now_ms, &later);
    }
    results_.Put(result);
    SendDue(fs_id, *fs, now_ms, &later);
  }

  // False: the leader has to run the segment, for the sake of its opens.
  static bool ServeOpens(FileSystem& fs, const Pending& pending, const LeasedResult& result,
                         int64_t now_ms, pb::Stateid* opened) {
    const ReadOnlySegment& segment = *pending.segment;
    if (!segment.UsesOpens() || result.file.inode() == 0) return true;
    if (fs.holder.opens().Serve(*pending.request, segment, result, now_ms, opened)) return true;
    return segment.closed.state == 0 && fs.opens.Has(metadata::SessionClientOf(*pending.request),
                                                     segment.read, result.file.inode(), now_ms);
  }

  // `answer` is the result's, or null.
  void Answer(FileSystem& fs, PendingPtr pending, LeasedResultPtr result,
              std::unique_ptr<pb::SegmentResponse> answer, int64_t now_ms, Deferrals* later)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    pb::Stateid opened;
    if (!ServeOpens(fs, *pending, *result, now_ms, &opened)) {
      pending->target = result->file.inode();
      return ForwardRead(fs, std::move(pending), now_ms, later);
    }
    ++(answer == nullptr ? shared_.stats.hits : shared_.stats.replica_reads);
    later->Add([pending = std::move(pending), result = std::move(result),
                answer = std::move(answer), opened = std::move(opened)]() mutable {
      if (answer == nullptr) {
        answer = std::make_unique<pb::SegmentResponse>();
        OPENEFS_CHECK(answer->ParseFromString(result->answer));
      }
      pending->segment->Complete(*pending->request, opened, answer.get());
      pending->done(std::move(answer));
    });
  }

  // The replica has read an inode that is not leased. That will do if the replica leads.
  void AnswerWithoutLease(FileSystem& fs, PendingPtr pending, const pb::LeasedReadResult& read,
                          std::unique_ptr<pb::SegmentResponse> answer, int64_t now_ms,
                          Deferrals* later) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    const ReadOnlySegment& segment = *pending->segment;
    if (!read.is_current() || segment.UsesOpens() || !segment.IsSettledBy(*answer)) {
      return ForwardRead(fs, std::move(pending), now_ms, later);
    }
    ++shared_.stats.leader_reads;
    later->Add([pending = std::move(pending), answer = std::move(answer)]() mutable {
      pending->segment->Complete(*pending->request, pb::Stateid(), answer.get());
      pending->done(std::move(answer));
    });
  }

  // ---- segments for the leader

  void ForwardRead(FileSystem& fs, PendingPtr pending, int64_t now_ms, Deferrals* later)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    ++shared_.stats.leader_reads;
    Forward(fs, std::move(pending), now_ms, later);
  }

  void Forward(FileSystem& fs, PendingPtr pending, int64_t now_ms, Deferrals* later) {
    pb::SegmentRequest& request = *pending->request;
    Outstanding outstanding;
    if (ConcernsOpens(request)) {
      ClientOpens& opens = fs.holder.opens();
      if (opens.RegisterConcerned(request, pending->target))
        return fs.waiting.push_back(std::move(pending));
      outstanding.ticket = opens.Forward(&request, pending->target, now_ms);
    }
    outstanding.open = fs.opens.Forward(
        request, pending->segment.has_value() ? pending->segment->read : NamedOpen());
    SendToLeader(std::move(pending), std::move(outstanding), later);
  }

  void SendToLeader(PendingPtr pending, Outstanding outstanding, Deferrals* later) {
    later->Add([this, pending = std::move(pending),
                outstanding = std::move(outstanding)]() mutable {
      if (!outstanding.ticket.has_value() && !outstanding.open.has_value())
        return send_(std::move(pending->request), std::move(pending->done));
      const FileSystemId fs_id = pending->request->fs_id();
      send_(std::move(pending->request),
            [self = shared_from_this(), fs_id, outstanding = std::move(outstanding),
             done = std::move(pending->done)](Response response) mutable {
              self->OnLeaderAnswer(fs_id, outstanding, response.ok() ? response->get() : nullptr);
              done(std::move(response));
            });
    });
  }

  // `response` is null if the outcome is unknown.
  void OnLeaderAnswer(FileSystemId fs_id, const Outstanding& outstanding,
                      const pb::SegmentResponse* response) {
    Deferrals later;
    MutexLock lock(mu_);
    FileSystem* const fs = Find(fs_id);
    if (fs == nullptr) return;
    const int64_t now_ms = NowMs();
    if (outstanding.open.has_value() && response != nullptr)
      fs->opens.OnAnswer(*outstanding.open, *response, now_ms);
    if (outstanding.ticket.has_value())
      fs->holder.opens().OnAnswer(*outstanding.ticket, response, now_ms);
    SendDue(fs_id, *fs, now_ms, &later);
  }

  // ---- the holders' own calls

  void SendDue(FileSystemId fs_id, FileSystem& fs, int64_t now_ms, Deferrals* later)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    SendCall(fs_id, fs.holder.NextChange(now_ms), &Holder::OnChanged, later);
    SendCall(fs_id, fs.holder.NextWatch(now_ms), &Holder::OnWatched, later);
  }

  void SendCall(FileSystemId fs_id, Holder::Call call, TakeResponse take, Deferrals* later) {
    if (call.request == nullptr) return;
    later->Add([this, fs_id, call = std::move(call), take]() mutable {
      std::unique_ptr<pb::SegmentRequest> request = std::move(call.request);
      send_(std::move(request),
            [weak = weak_from_this(), fs_id, call = std::move(call), take](Response response) {
              if (const auto self = weak.lock()) self->OnCallAnswer(fs_id, call, take, response);
            });
    });
  }

  void OnCallAnswer(FileSystemId fs_id, const Holder::Call& call, TakeResponse take,
                    const Response& response) {
    Deferrals later;
    MutexLock lock(mu_);
    FileSystem* const fs = Find(fs_id);
    if (fs == nullptr) return;
    const int64_t now_ms = NowMs();
    (fs->holder.*take)(call, response, now_ms);
    for (PendingPtr& pending : std::exchange(fs->waiting, {})) {
      if (response.ok() || take != &Holder::OnChanged) {
        Forward(*fs, std::move(pending), now_ms, &later);
        continue;
      }
      later.Add([pending = std::move(pending)] {
        pending->done(absl::UnavailableError("an open could not be registered"));
      });
    }
    SendDue(fs_id, *fs, now_ms, &later);
  }

  // Constant.
  const Send send_;
  const FaultHook faults_;

  mutable Mutex mu_;
  LeaseClock clock_ ABSL_GUARDED_BY(mu_);
  SharedState shared_ ABSL_GUARDED_BY(mu_);
  ResultTable results_ ABSL_GUARDED_BY(mu_);
  std::map<FileSystemId, FileSystem> file_systems_ ABSL_GUARDED_BY(mu_);
  bool is_leaving_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace

std::shared_ptr<LeaseCache> MakeLeaseCache(LeaseCacheOptions options, LeaseCache::Send send,
                                           const Clock* clock, RandomSource* random) {
  return std::make_shared<LeaseCacheImpl>(options, std::move(send), clock, random->Next64());
}

}  // namespace openefs::cache
