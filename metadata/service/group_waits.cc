// Requests that a group's leader holds: long polls, and mutations that wait for a recall.
#include <algorithm>
#include <memory>
#include <utility>

#include "common/crc64.h"
#include "common/metrics/metrics.h"
#include "metadata/service/group.h"
#include "metadata/service/request_check.h"
#include "metadata/state/lease_conflicts.h"

namespace openefs::metadata {
namespace {

// No caller's RPC lasts longer.
constexpr uint32_t kMaxHoldMs = 30'000;
// A process has one poll for each topic, and one for each file system with lock waiters. Beyond the
// limit, callers poll at intervals.
constexpr WaitList::Limits kPollLimits = {.total = 8'192, .per_client = 8'192};
// A held mutation occupies a slot of its session and of its front-end's scheduler. Enough must stay
// free for DELEGRETURN.
constexpr WaitList::Limits kRecallWaitLimits = {.total = 128, .per_client = 16};

void CountRecallWait(WaitList::End end) {
  constexpr std::array kOutcomes = {"returned", "timeout", "no_room", "not_leader"};
  metrics::GetCounter("openefs_metadata_recall_waits_total",
                      "Requests that were held for the recall of a delegation",
                      {{"outcome", kOutcomes.at(static_cast<size_t>(end))}})
      .Add();
}

SharedRequest WithoutWaiting(const pb::SegmentRequest& request) {
  auto impatient = std::make_shared<pb::SegmentRequest>(request);
  impatient->clear_wait_ms();
  return impatient;
}

// Whatever their order.
uint64_t DigestOfClients(const std::vector<uint64_t>& clients) {
  uint64_t digest = 0;
  for (const uint64_t client : clients) digest += Crc64(client);
  return digest;
}

}  // namespace

// A snapshot or a restart may have hidden any earlier change.
void Group::BeginWaits(uint64_t term) {
  renewals_.Reset(term);
  for (std::atomic<uint64_t>& index : changed_index_) index = machine_.AppliedIndex();
  lock_changes_.Reset(machine_.AppliedIndex());
  for (WaitList& waits : waits_) waits.Open();
}

void Group::EndWaits() {
  for (WaitList& waits : waits_) waits.Close();
  lock_journal_.Clear();
}

void Group::ExpireWaits() {
  TendLeases();
  const int64_t now_ms = NowMs();
  for (WaitList& waits : waits_) waits.WakeExpired(now_ms);
  lock_journal_.ForgetUnwatched(now_ms);
}

void Group::OnRows(const Changes& changes) {
  lock_changes_.Note(changes, machine_.AppliedIndex() + 1);
  lock_journal_.Stage(changes);
  for (const ChangedRow& row : changes) {
    if (const auto subject = SubjectOf(row)) subjects_.insert(*subject);
  }
}

void Group::OnChanged(Topic topic, uint64_t index) {
  changed_index_.at(static_cast<size_t>(topic)) = index;
  if (topic == Topic::kLeases) renewals_.NoteChange();
  if (topic == Topic::kLocks) lock_journal_.Publish();
  WaitList& waits = waits_.at(static_cast<size_t>(topic));
  auto subject = subjects_.lower_bound({topic, 0});
  while (subject != subjects_.end() && subject->first == topic) {
    const FileSystemId fs_id = subject->second;
    subjects_.erase(subject);
    waits.WakeReady(fs_id);  // in tests the next entry may be applied inside it
    subject = subjects_.lower_bound({topic, 0});
  }
  waits.WakeReady();
}

// The wait only delays an ordinary linearizable read.
void Group::LongPoll(Topic topic, SharedRequest request, SegmentCallback done) {
  const auto list = static_cast<size_t>(topic);
  const int64_t began_ms = NowMs();
  WaitList::Waiter waiter;
  waiter.deadline_ms = began_ms + std::min(request->wait_ms(), kMaxHoldMs);
  const std::atomic<uint64_t>* const changed =
      topic == Topic::kLocks ? &lock_changes_.IndexOf(request->operations(0).poll_lock().file())
                             : &changed_index_.at(list);
  waiter.is_ready = [this, changed, known = request->poll_index()] {
    return known == 0 || known < *changed || known > machine_.AppliedIndex();
  };
  waiter.wake = [this, began_ms, request = std::move(request),
                 done = std::move(done)](WaitList::End end) mutable {
    if (end == WaitList::End::kClosed) return done(NotLeader());
    const uint64_t index = end == WaitList::End::kNoRoom ? 0 : machine_.AppliedIndex();
    const auto waited_ms = static_cast<uint32_t>(NowMs() - began_ms);
    Execute(WithoutWaiting(*request), request->ByteSizeLong(),
            [index, waited_ms, done = std::move(done)](Response response) mutable {
              if (response.ok()) {
                (*response)->set_poll_index(index);
                (*response)->set_waited_ms(waited_ms);
              }
              done(std::move(response));
            });
  };
  waits_.at(list).Add(std::move(waiter), kPollLimits);
}

// The read proves that this group still leads and serves the file system.
void Group::WatchLocks(SharedRequest request, SegmentCallback done) {
  const FileSystemId fs_id = request->fs_id();
  const uint64_t cursor = request->poll_index();
  lock_journal_.Watch(fs_id, NowMs());
  WaitList::Waiter waiter;
  waiter.subject = fs_id;
  waiter.deadline_ms = NowMs() + std::min(request->wait_ms(), kMaxHoldMs);
  waiter.is_ready = [this, fs_id, cursor] { return lock_journal_.HasNews(fs_id, cursor); };
  waiter.wake = [this, fs_id, cursor, request = std::move(request),
                 done = std::move(done)](WaitList::End end) mutable {
    if (end == WaitList::End::kClosed) return done(NotLeader());
    Read(std::move(request),
         [this, fs_id, cursor, end, done = std::move(done)](Response response) mutable {
           if (!response.ok() || (*response)->results(0).error() != pb::FS_OK)
             return done(std::move(response));
           pb::LockChangesResult& result = *(*response)->mutable_results(0)->mutable_lock_changes();
           result = lock_journal_.Since(fs_id, cursor);
           result.set_lapsed_digest(DigestOfClients(leases_.Lapsed(NowMs())));
           if (end == WaitList::End::kNoRoom) result.clear_cursor();
           done(std::move(response));
         });
  };
  waits_.at(static_cast<size_t>(Topic::kLocks)).Add(std::move(waiter), kPollLimits);
}

void Group::ProposeAndWait(SharedRequest request, size_t bytes, int64_t deadline_ms,
                           SegmentCallback done) {
  auto applied = [this, request, deadline_ms, done = std::move(done)](Response response) mutable {
    if (!response.ok() || (*response)->awaited_recalls().empty()) return done(std::move(response));
    const auto& awaited = (*response)->awaited_recalls();
    std::vector<std::string> rows(awaited.begin(), awaited.end());
    if (AwaitsLeases(**response))
      return AwaitLeases(std::move(request), std::move(rows), std::move(done));
    if (deadline_ms == 0) deadline_ms = NowMs() + std::min(request->wait_ms(), kMaxHoldMs);
    AwaitRecalls(std::move(request), std::move(rows), deadline_ms, std::move(done));
  };
  proposals_.Push(std::move(request), bytes, std::move(applied));
}

absl::AnyInvocable<bool()> Group::WhenGone(std::vector<std::string> rows) {
  return [this, rows = std::move(rows)]() mutable {
    const std::unique_ptr<KvSnapshot> state = machine_.Snapshot();
    std::string unused;
    while (!rows.empty() && !state->Get(rows.back(), &unused)) rows.pop_back();
    return rows.empty();
  };
}

// NFS4ERR_DELAY goes through the log too. The slot has to keep it, or a late copy of the request
// could succeed after the client was told that it failed.
void Group::AwaitRecalls(SharedRequest request, std::vector<std::string> rows, int64_t deadline_ms,
                         SegmentCallback done) {
  WaitList::Waiter waiter;
  waiter.client = RequesterOf(*request).client;
  waiter.deadline_ms = deadline_ms;
  waiter.is_ready = WhenGone(std::move(rows));
  waiter.wake = [this, deadline_ms, request = std::move(request),
                 done = std::move(done)](WaitList::End end) mutable {
    CountRecallWait(end);
    // Operations before the held one may have taken effect.
    if (end == WaitList::End::kClosed) return done(absl::UnknownError("the leadership has ended"));
    if (end != WaitList::End::kReady || NowMs() >= deadline_ms) request = WithoutWaiting(*request);
    ProposeAndWait(request, request->ByteSizeLong(), deadline_ms, std::move(done));
  };
  waits_.at(static_cast<size_t>(Topic::kEndedRecalls)).Add(std::move(waiter), kRecallWaitLimits);
}

}  // namespace openefs::metadata
