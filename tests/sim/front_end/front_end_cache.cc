#include "tests/sim/front_end/front_end_cache.h"

#include <algorithm>
#include <utility>

#include "metadata/contract/mutations.h"

namespace openefs::sim {
namespace {

// Then a stopping process gives up.
constexpr int64_t kStopPatience = 2 * kSecond;

cache::LeaseCacheOptions CacheOptions(const SimOptions& options, Address address) {
  cache::LeaseCacheOptions cache;
  cache.zone = ZoneOf(address);
  cache.max_bytes = static_cast<size_t>(options.front_end_cache_bytes);
  cache.reads_before_lease = static_cast<uint32_t>(options.reads_before_lease);
  cache.quiet_ms = static_cast<uint32_t>(options.quiet_ms);
  cache.idle_ms = options.idle_lease_ms;
  cache.first_backoff_ms = options.first_backoff_ms;
  cache.last_backoff_ms = options.last_backoff_ms;
  cache.faults = FaultHook(static_cast<PlantedBug>(options.planted_bug));
  return cache;
}

}  // namespace

FrontEndCache::FrontEndCache(FrontEnd* front_end, Environment* env)
    : clock(&env->scheduler), front_end_(front_end), env_(env) {
  Restart();
}

void FrontEndCache::Restart() {
  if (cache_ != nullptr) Count();
  ++incarnation_;
  paused_until_ns_ = stops_by_ns_ = 0;
  sessions_.clear();
  auto send = [this, incarnation = incarnation_](std::unique_ptr<pb::SegmentRequest> request,
                                                 metadata::SegmentCallback done) {
    if (incarnation == incarnation_) Send(std::move(request), std::move(done));
  };
  cache_ = cache::MakeLeaseCache(CacheOptions(env_->options, front_end_->address()), send, &clock,
                                 &env_->random);
  Tend();
}

void FrontEndCache::Stop() {
  if (stopping()) return;
  stops_by_ns_ = env_->scheduler.now_ns() + kStopPatience;
  Run(incarnation_, [this] { cache_->Leave(); });
}

void FrontEndCache::PauseFor(int64_t ns) {
  paused_until_ns_ = std::max(paused_until_ns_, env_->scheduler.now_ns() + ns);
}

void FrontEndCache::Count() const {
  const cache::LeaseCache::Stats stats = cache_->stats();
  env_->counts.Add("cache hits", stats.hits);
  env_->counts.Add("cache misses under a lease", stats.replica_reads);
  env_->counts.Add("reads without a lease", stats.leader_reads);
  env_->counts.Add("leases granted", stats.grants);
  env_->counts.Add("leases recalled", stats.recalls);
  env_->counts.Add("leases lost by a live front-end", stats.expiries);
}

void FrontEndCache::Run(uint64_t incarnation, const std::function<void()>& task) {
  if (incarnation != incarnation_) return;
  if (env_->scheduler.now_ns() >= paused_until_ns_) return task();
  // Threads wake in any order.
  env_->scheduler.At(paused_until_ns_ + env_->random.Between(0, 100 * kUs),
                     [this, incarnation, task] { Run(incarnation, task); });
}

void FrontEndCache::Tend() {
  env_->scheduler.After(
      clock.TrueNs(env_->options.tend_cache_ms * kMs), [this, incarnation = incarnation_] {
        Run(incarnation, [this] {
          cache_->Tend();
          if (!stopping()) return Tend();
          if (cache_->HasLeft())
            env_->counts.Add("front-ends that returned their leases and stopped");
          const bool stops = cache_->HasLeft() || env_->scheduler.now_ns() >= stops_by_ns_;
          stops ? front_end_->Crash() : Tend();
        });
      });
}

// The network's own delays seldom outlast a lease without ending the leadership too.
void FrontEndCache::Later(int64_t chance, const std::function<void()>& task) {
  if (chance == 0 || !env_->faulty || !env_->random.Chance(chance)) return Run(incarnation_, task);
  env_->counts.Add("late calls of a cache");
  env_->scheduler.After(env_->random.Between(0, 2 * env_->options.read_lease_ms * kMs),
                        [this, incarnation = incarnation_, task] { Run(incarnation, task); });
}

void FrontEndCache::Send(const Request& request, metadata::SegmentCallback done) {
  const auto callback = std::make_shared<metadata::SegmentCallback>(std::move(done));
  const int64_t chance = request->has_slot()          ? 0
                         : request->has_leased_read() ? env_->options.late_misses
                                                      : env_->options.late_lease_calls;
  const auto answered = [this, callback, chance](const Response& response) {
    Later(chance, [callback, response] {
      if (!response.ok()) return (*callback)(response.status());
      (*callback)(std::make_unique<pb::SegmentResponse>(**response));
    });
  };
  Later(chance, [this, request, answered] { front_end_->Execute(request, answered); });
}

void FrontEndCache::Serve(const Request& request, const FrontEnd::Done& done) {
  Run(incarnation_, [=, this] {
    const bool known = sessions_[request->slot().session_id()].known;
    known ? Begin(request, done) : Share(request, done);
  });
}

// As FindSession.
void FrontEndCache::Share(const Request& request, const FrontEnd::Done& done) {
  auto share = std::make_unique<pb::SegmentRequest>();
  share->set_group(request->group());
  share->set_fs_id(request->fs_id());
  share->add_operations()->mutable_share_session()->set_session_id(request->slot().session_id());
  Send(std::move(share), [=, this](const auto& response) {
    if (!response.ok()) return done(response.status());
    NoteSession(request->slot().session_id());
    Begin(request, done);
  });
}

void FrontEndCache::Begin(const Request& request, const FrontEnd::Done& done) {
  Session& session = sessions_[request->slot().session_id()];
  Slot& slot = session.slots[request->slot().slot()];
  const uint32_t sequence_id = request->slot().sequence_id();
  if (sequence_id < slot.sequence_id) return;  // nobody waits for it
  const bool is_repeated = sequence_id == slot.sequence_id;
  if (is_repeated && slot.kept != nullptr) return done(slot.kept);
  const bool joins = is_repeated && slot.running != nullptr;
  slot.running = done;
  if (joins) return;
  cache::LeaseCache::Caller caller;
  caller.needs_leader = clock.MonotonicNs() - session.checked_ns >= kSecond;
  if (caller.needs_leader) session.checked_ns = clock.MonotonicNs();
  slot.sequence_id = sequence_id;
  slot.kept = nullptr;
  auto end = [this, incarnation = incarnation_,
              request](absl::StatusOr<std::unique_ptr<pb::SegmentResponse>> response) {
    if (incarnation != incarnation_) return;
    if (!response.ok()) return End(*request, response.status());
    End(*request, std::shared_ptr<const pb::SegmentResponse>(*std::move(response)));
  };
  cache_->Execute(std::make_unique<pb::SegmentRequest>(*request), caller, std::move(end));
}

// Linux asks to have the replies of its mutations kept.
void FrontEndCache::End(const pb::SegmentRequest& request, const Response& response) {
  Slot& slot = sessions_[request.slot().session_id()].slots[request.slot().slot()];
  front_end_->Trace("answers", request, &response);
  if (slot.sequence_id != request.slot().sequence_id()) return;
  if (response.ok() && metadata::SegmentMutates(request)) slot.kept = *response;
  std::exchange(slot.running, nullptr)(response);
}

}  // namespace openefs::sim
