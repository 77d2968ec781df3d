#include "server/cache/lease_cache.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "absl/functional/any_invocable.h"
#include "absl/strings/str_cat.h"
#include "common/check.h"
#include "common/mutex.h"
#include "common/shards.h"
#include "metadata/client/open_stateids.h"
#include "server/cache/holder.h"
#include "server/cache/known_opens.h"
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
};
using PendingPtr = std::unique_ptr<Pending>;

bool ChangesOpens(const pb::SegmentRequest& request) {
  const auto changes_open = [](const pb::Operation& operation) {
    return operation.has_open() || operation.has_close() || operation.has_open_downgrade();
  };
  return metadata::SessionClientOf(request) != 0 &&
         std::ranges::any_of(request.operations(), changes_open);
}

// The open of a segment's last current file that the leader confirms if the whole segment succeeds.
struct OpenToConfirm {
  uint64_t client_id = 0;
  int opened_at = ReadOnlySegment::kNone;  // this OPEN's result names it
  NamedOpen read = {};                     // or else a READ does

  bool exists() const { return opened_at != ReadOnlySegment::kNone || read.state != 0; }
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
        clock_(clock),
        faults_(options.faults),
        shared_{options, Allowance(std::max(options.max_bytes / 8, kLeastAllowanceBytes)),
                SeededRandom(seed)},
        results_(options.max_bytes - options.max_bytes / 8) {}

  void Execute(std::unique_ptr<pb::SegmentRequest> request, Caller caller,
               metadata::SegmentCallback done) override {
    const FileSystemId fs_id = request->fs_id();
    if (fs_id == 0 || IsSharded(fs_id)) return send_(std::move(request), std::move(done));
    std::optional<ReadOnlySegment> segment = ReadOnlySegment::Of(*request);
    if (!segment.has_value() && !ChangesOpens(*request)) {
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
      ForwardChange(*fs, std::move(pending), &later);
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
      return each.second.holder.IsIdle() && each.second.opens.empty();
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
  };
  using TakeResponse = void (Holder::*)(const Holder::Call&, const Response&, int64_t);

  // A lease has to run out while the machine is suspended, too.
  int64_t NowMs() const { return clock_->BootNs() / 1'000'000; }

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

  void Read(FileSystem& fs, PendingPtr pending, int64_t now_ms, Deferrals* later)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    Holder& holder = fs.holder;
    const bool holds_handles = Need(holder, pending->segment->handles, now_ms);
    if (pending->caller.needs_leader || !holds_handles || !holder.IsValid(now_ms)) {
      return ForwardRead(std::move(pending), later);
    }
    const LeasedResultPtr result = results_.Find(pending->key);
    if (result != nullptr && now_ms < result->expires_ms) {
      if (result->answer.empty()) {
        // The replica is asked again once a grant has brought what was missing.
        if (result->inodes.empty() || !Need(holder, result->inodes, now_ms))
          return ForwardRead(std::move(pending), later);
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
    if (answer.results().rbegin()->error() == pb::FS_OK)
      result->file = answer.registers().current();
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
      AnswerWithoutLease(std::move(pending), read, std::move(answer), &later);
    }
    results_.Put(result);
    SendDue(fs_id, *fs, now_ms, &later);
  }

  // `answer` is the result's, or null.
  void Answer(FileSystem& fs, PendingPtr pending, LeasedResultPtr result,
              std::unique_ptr<pb::SegmentResponse> answer, int64_t now_ms, Deferrals* later)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    const NamedOpen& open = pending->segment->read;
    const uint64_t client_id = metadata::SessionClientOf(*pending->request);
    if (open.state != 0 && result->file.inode() != 0 &&
        !fs.opens.Has(client_id, open, result->file.inode(), now_ms)) {
      return ForwardRead(std::move(pending), later);
    }
    ++(answer == nullptr ? shared_.stats.hits : shared_.stats.replica_reads);
    later->Add([pending = std::move(pending), result = std::move(result),
                answer = std::move(answer)]() mutable {
      if (answer == nullptr) {
        answer = std::make_unique<pb::SegmentResponse>();
        OPENEFS_CHECK(answer->ParseFromString(result->answer));
      }
      pending->segment->Complete(*pending->request, answer.get());
      pending->done(std::move(answer));
    });
  }

  // The replica has read an inode that is not leased. That will do if the replica leads.
  void AnswerWithoutLease(PendingPtr pending, const pb::LeasedReadResult& read,
                          std::unique_ptr<pb::SegmentResponse> answer, Deferrals* later)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    const ReadOnlySegment& segment = *pending->segment;
    if (!read.is_current() || segment.read.state != 0 || !segment.IsSettledBy(*answer)) {
      return ForwardRead(std::move(pending), later);
    }
    ++shared_.stats.leader_reads;
    later->Add([pending = std::move(pending), answer = std::move(answer)]() mutable {
      pending->segment->Complete(*pending->request, answer.get());
      pending->done(std::move(answer));
    });
  }

  // ---- segments for the leader

  void ForwardRead(PendingPtr pending, Deferrals* later) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    ++shared_.stats.leader_reads;
    const OpenToConfirm open{.client_id = metadata::SessionClientOf(*pending->request),
                             .read = pending->segment->read};
    SendToLeader(std::move(pending), open, later);
  }

  // Of a segment with an OPEN, CLOSE or OPEN_DOWNGRADE.
  void ForwardChange(FileSystem& fs, PendingPtr pending, Deferrals* later) {
    const pb::SegmentRequest& request = *pending->request;
    OpenToConfirm open{.client_id = metadata::SessionClientOf(request)};
    for (int i = 0; i < request.operations_size(); ++i) {
      const pb::Operation& operation = request.operations(i);
      const bool ends = operation.has_close() || operation.has_open_downgrade();
      if (ends || SetsCurrentFile(operation))
        open.opened_at = operation.has_open() ? i : ReadOnlySegment::kNone;
      if (!ends) continue;
      const pb::Stateid& stateid = operation.has_close() ? operation.close().stateid()
                                                         : operation.open_downgrade().stateid();
      fs.opens.Forget(ResolveOpen(request, i, stateid).value_or(NamedOpen()).state);
    }
    SendToLeader(std::move(pending), open, later);
  }

  void SendToLeader(PendingPtr pending, OpenToConfirm open, Deferrals* later) {
    later->Add([this, pending = std::move(pending), open]() mutable {
      if (!open.exists()) return send_(std::move(pending->request), std::move(pending->done));
      const FileSystemId fs_id = pending->request->fs_id();
      send_(std::move(pending->request),
            [self = shared_from_this(), fs_id, open,
             done = std::move(pending->done)](Response response) mutable {
              if (response.ok()) self->OnLeaderAnswer(fs_id, open, **response);
              done(std::move(response));
            });
    });
  }

  void OnLeaderAnswer(FileSystemId fs_id, const OpenToConfirm& open,
                      const pb::SegmentResponse& response) {
    const pb::FileRef& file = response.registers().current();
    const bool succeeded = !response.results().empty() && file.snapshot() == 0 &&
                           response.results().rbegin()->error() == pb::FS_OK;
    NamedOpen named = open.read;
    if (open.opened_at < response.results_size()) {
      const pb::Stateid& stateid = response.results(open.opened_at).open().stateid();
      named = {metadata::OpenNamedBy(stateid), stateid.seqid()};
    }
    MutexLock lock(mu_);
    FileSystem* const fs = Find(fs_id);
    if (fs == nullptr || named.state == 0) return;
    if (!succeeded) return fs->opens.Forget(named.state);
    fs->opens.Confirm(open.client_id, named, file.inode(), NowMs());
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
    SendDue(fs_id, *fs, now_ms, &later);
  }

  // Constant.
  const Send send_;
  const Clock* const clock_;
  const FaultHook faults_;

  mutable Mutex mu_;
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
