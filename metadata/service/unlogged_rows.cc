#include "metadata/service/unlogged_rows.h"

#include <algorithm>
#include <utility>

#include "common/limits.h"
#include "common/turn.h"
#include "metadata/kv/changes.h"
#include "metadata/schema/keys.h"
#include "metadata/service/proposal_queue.h"
#include "metadata/state/unlogged_table.h"

namespace openefs::metadata {
namespace {

// Of a client that opened a file and is idle: from then on every replica has it on disk.
constexpr int64_t kMaxWaitMs = 1'000;
// What followers hold, and a voter has to send to whoever stands for election.
constexpr size_t kMaxHeldBytes = size_t{1} << 20;
// Beyond it the log has to catch up first.
constexpr size_t kMostHeldBytes = 4 * kMaxHeldBytes;
// One thread runs all that have waited, and they shall be no more work than an entry is. Further
// ones take their turns in the log's queue.
constexpr uint64_t kMostWaitingRows = kEntryRows;

// The rows that steps make until an entry is due. With more versions than that the table is begun
// anew after an entry.
constexpr size_t kRowsOfSteps = 4'096;

// Ends a step that scans opens while an entry is under way. What it would find lies outside its
// scopes, and need not fit together.
struct MustRunAlone {};
// A step that needs more scans ends much state, which an entry does better.
constexpr int kMostScans = 64;
struct ScansTooOften {};

// An OPEN takes two: its own and its delegation's.
constexpr uint64_t kIdsOfSegment = 2 * kMaxOperations;
constexpr uint64_t kIdsUnderWay = kIdsOfSegment * kMaxSegmentsPerEntry * kMaxEntriesInFlight;
// More than the steps take that replicas hold, so no more than two reservations are ever lost.
constexpr uint64_t kIdsReserved = 1 << 17;
static_assert(2 * (kIdsUnderWay + kIdsReserved) < kMostLostSteps);

// Entries that are under way take state ids from the counter, unseen by a step. So a step puts the
// counter beyond all that they can take, and beyond ids that are left to steps from then on. False:
// there is no counter yet, and an entry may be about to begin it anywhere.
bool ReserveIds(Transaction& txn, StepEnvironment* ids) {
  if (ids->next_id + kIdsOfSegment <= ids->end_id) return true;
  const uint64_t counter = NextStateId(txn);
  if (counter == 0) return false;
  ids->next_id = counter + kIdsUnderWay;
  ids->end_id = ids->next_id + kIdsReserved;
  txn.Put(keys::StateCounter(), EncodeU64(ids->end_id));
  return true;
}

void AddRow(const Change& change, pb::UnloggedRows* rows) {
  pb::UnloggedRows::Row* row = rows->add_rows();
  row->set_key(change.first);
  row->set_removed(!change.second.has_value());
  if (change.second.has_value()) row->set_value(*change.second);
}

// Calls `visit` with the newest version of each row that a step after `step` has changed.
void VisitAfter(VersionedRows& rows, uint64_t step,
                absl::FunctionRef<void(VersionedRows::Version&)> visit) {
  auto version =
      std::ranges::upper_bound(rows.versions(), step, {}, &VersionedRows::Version::number);
  for (; version != rows.versions().end(); ++version) {
    if (version->is_newest) visit(*version);
  }
}

}  // namespace

// The state with the steps that it has not got. `state` is no older than `steps`, so it has all
// steps that were dropped from them. It may have further ones too, and entries that have changed
// their rows since. For one thread at a time.
class UnloggedRows::View : public KvSnapshot {
 public:
  View(Steps steps, std::unique_ptr<KvSnapshot> state)
      : steps_(std::move(steps)), state_(std::move(state)) {}

  bool Get(absl::string_view key, std::string* value) const override {
    const Change* const row = Find(key);
    return row != nullptr ? CopyValue(*row, value) : state_->Get(key, value);
  }
  std::unique_ptr<KvIterator> Scan(absl::string_view begin, absl::string_view end) const override {
    if (steps_.rows == nullptr || !IsUnloggedKey(begin)) return state_->Scan(begin, end);
    OrderedChanges rows = steps_.rows->Within(begin, end, steps_.last);
    std::erase_if(rows, [this](const Change* row) { return StateHas(*row); });
    return ScanBoth(state_->Scan(begin, end), std::move(rows));
  }

  // Whether neither the steps nor the state have heard of the row.
  bool IsUnknown(absl::string_view key) const {
    std::string value;
    return Find(key) == nullptr && !state_->Get(key, &value);
  }

 private:
  const Change* Find(absl::string_view key) const {
    if (steps_.rows == nullptr || !IsUnloggedKey(key)) return nullptr;
    const Change* const row = steps_.rows->Find(key, steps_.last);
    return row == nullptr || StateHas(*row) ? nullptr : row;
  }
  bool StateHas(const Change& version) const {
    if (first_missing_ == 0) first_missing_ = FirstMissingStep(*state_, steps_.term);
    return static_cast<const VersionedRows::Version&>(version).number < first_missing_;
  }

  const Steps steps_;
  const std::unique_ptr<KvSnapshot> state_;
  mutable uint64_t first_missing_ = 0;  // 0: not read yet
};

class UnloggedRows::StepView final : public View {
 public:
  StepView(Steps steps, std::unique_ptr<KvSnapshot> state, bool is_alone)
      : View(std::move(steps), std::move(state)), is_alone_(is_alone) {}

  std::unique_ptr<KvIterator> Scan(absl::string_view begin, absl::string_view end) const override {
    if (IsUnloggedKey(begin) && !is_alone_) throw MustRunAlone();
    if (IsUnloggedKey(begin) && ++scans_ > kMostScans) throw ScansTooOften();
    return View::Scan(begin, end);
  }

 private:
  const bool is_alone_;
  mutable int scans_ = 0;
};

void UnloggedRows::Attempt::Run() {
  try {
    outcome_ = Apply();
  } catch (const MustRunAlone&) {
    outcome_ = Outcome::kWait;
  } catch (const ScansTooOften&) {
    outcome_ = Outcome::kLog;
  }
}

UnloggedRows::Outcome UnloggedRows::Attempt::Apply() {
  if (!ReserveIds(*txn_, &environment_) || !apply_(*txn_, environment_, rules_))
    return Outcome::kLog;
  changes_ = txn_->TakeChanges();
  const auto fits = [this](const ChangedRow& row) { return IsUnloggedKey(row.first, rules_); };
  if (environment_.needs_log || !std::ranges::all_of(changes_, fits)) return Outcome::kLog;
  if (environment_.runs_alone && !is_alone_) return Outcome::kWait;
  // What the state has not got need not be removed from it when it goes.
  for (ChangedRow& row : changes_) {
    if (!row.unused_before && row.second.has_value())
      row.unused_before = view_->IsUnknown(row.first);
  }
  return Outcome::kTaken;
}

void UnloggedRows::Begin(uint64_t term) {
  MutexLock lock(mu_);
  ++events_;
  rows_ = nullptr;
  term_ = term;
  state_lags_ = false;
  last_ = proposed_ = applied_ = 0;
  ++rewinds_;
  held_bytes_ = 0;
  environment_ = {};
  Publish();
}

void UnloggedRows::AfterEntries(Scopes scopes, uint64_t rows, WaitingSteps::Retry retry) {
  {
    MutexLock lock(mu_);
    if (entries_.Meets(scopes)) return waiting_.Add(std::move(scopes), rows, std::move(retry));
  }
  retry();
}

UnloggedRows::Outcome UnloggedRows::WaitOrLog(Attempt& attempt, const Scopes& scopes) const {
  attempt.awaited_ = scopes;
  return waiting_.rows() < kMostWaitingRows ? Outcome::kWait : Outcome::kLog;
}

void UnloggedRows::NoteHeld(StepId step) {
  MutexLock lock(published_mu_);
  held_ = step;
}

bool UnloggedRows::IsHeld(StepId step) const {
  MutexLock lock(published_mu_);
  return step.term == held_.term && step.number <= held_.number;
}

UnloggedRows::Outcome UnloggedRows::Run(const Scopes& scopes, Source source, Attempt& attempt,
                                        absl::FunctionRef<Held()> make_held) {
  MutexLock lock(mu_);
  if (term_ == 0 || state_lags_ || held_bytes_ > kMostHeldBytes) return Outcome::kLog;
  if (entries_.Meets(scopes)) return WaitOrLog(attempt, scopes);
  attempt.events_ = events_;
  attempt.rules_ = machine_->rules();
  attempt.is_alone_ = !entries_.Meets({kAnyEntry});
  attempt.environment_ = {.next_id = environment_.next_id, .end_id = environment_.end_id};
  auto view = std::make_unique<StepView>(Steps{rows_, term_, last_}, machine_->Snapshot(),
                                         attempt.is_alone_);
  attempt.view_ = view.get();
  attempt.txn_.emplace(std::move(view));
  attempt.fiber_ = Fiber([&attempt] { attempt.Run(); });
  if (source == Source::kMemory && !attempt.fiber_.Start()) return Outcome::kOnDisk;
  attempt.fiber_.Finish();
  return Conclude(attempt, make_held);
}

UnloggedRows::Outcome UnloggedRows::Resume(Attempt& attempt, absl::FunctionRef<Held()> make_held) {
  attempt.fiber_.Finish();
  MutexLock lock(mu_);
  return attempt.events_ == events_ ? Conclude(attempt, make_held) : Outcome::kOvertaken;
}

UnloggedRows::Outcome UnloggedRows::Conclude(Attempt& attempt,
                                             absl::FunctionRef<Held()> make_held) {
  if (attempt.outcome_ == Outcome::kWait) return WaitOrLog(attempt, {kAnyEntry});
  if (attempt.outcome_ == Outcome::kLog) return Outcome::kLog;
  if (last_ == applied_) waits_since_ms_ = clock_->MonotonicMs();
  ++events_;
  attempt.id_ = {term_, ++last_};
  environment_ = attempt.environment_;
  message_.Clear();
  for (const Change& change : attempt.changes_) AddRow(change, &message_);
  std::string data = message_.SerializeAsString();
  held_bytes_ += data.size();
  Keep(attempt.changes_);
  // In the order of the numbers: nothing is called back inside.
  node_->AppendVolatile(group_, {term_, last_, std::move(data), applied_ + 1}, make_held());
  return Outcome::kTaken;
}

void UnloggedRows::Keep(Changes& changes) {
  if (rows_ == nullptr) rows_ = std::make_shared<VersionedRows>(kRowsOfSteps);
  for (ChangedRow& change : changes) {
    VersionedRows::Version& version = rows_->Add(std::move(change), last_);
    const bool follows_step = version.older != nullptr && version.older->number > applied_;
    if (follows_step) version.unused_before = version.older->unused_before;
  }
  Publish();
}

void UnloggedRows::DropApplied() {
  auto left = std::make_shared<VersionedRows>(kRowsOfSteps);
  VisitAfter(*rows_, applied_,
             [&left](const auto& version) { left->Add(version, version.number); });
  rows_ = std::move(left);
}

void UnloggedRows::Publish() {
  Steps other = {last_ == applied_ ? nullptr : rows_, term_, last_};
  MutexLock lock(published_mu_);
  std::swap(published_, other);
}

std::unique_ptr<KvSnapshot> UnloggedRows::Snapshot() {
  Steps steps;
  {
    MutexLock lock(published_mu_);
    steps = published_;
  }
  if (steps.term == 0) return nullptr;
  if (steps.rows == nullptr) return machine_->Snapshot();
  return std::make_unique<View>(std::move(steps), machine_->Snapshot());
}

UnloggedRows::EntryUnderWay UnloggedRows::BeginEntry(pb::MetadataEntry* entry) {
  Scopes scopes = ScopesOfEntry(*entry, machine_->rules());
  scopes.push_back(kAnyEntry);
  MutexLock lock(mu_);
  ++events_;
  entries_.Add(scopes);
  if (last_ != applied_) AddTo(entry);
  return {term_, std::move(scopes), entry->unlogged().last(), rewinds_};
}

// Also an entry without news says which steps it comes after, while the one that brings them may
// still get lost.
void UnloggedRows::AddTo(pb::MetadataEntry* entry) {
  pb::UnloggedRows* unlogged = entry->mutable_unlogged();
  unlogged->set_term(term_);
  unlogged->set_first(proposed_ + 1);
  unlogged->set_last(last_);
  VisitAfter(*rows_, proposed_, [unlogged](ChangedRow& row) {
    if (NeverWas(row)) return;  // as most opens
    row.unused_before = false;
    AddRow(row, unlogged);
  });
  proposed_ = last_;
}

void UnloggedRows::EndEntry(const EntryUnderWay& entry, const absl::Status& outcome) {
  std::vector<WaitingSteps::Ready> ready;
  {
    MutexLock lock(mu_);
    ++events_;
    if (entry.term == term_ && absl::IsUnknown(outcome)) state_lags_ = true;
    // If the state has not got its steps, they go with the next entry again. The entries behind
    // this one then fail too. If each of them went back once more, it would spoil the next ones.
    if (applied_ < entry.last_step && entry.rewinds == rewinds_) {
      proposed_ = applied_;
      ++rewinds_;
    }
    entries_.Remove(entry.scopes);
    ready = waiting_.TakeReady(entries_);
  }
  const Turn turn;  // the steps share a message to each replica
  for (WaitingSteps::Ready& step : ready) step.retry();
  for (const WaitingSteps::Ready& step : ready) waiting_.Remove(step.ticket);
}

void UnloggedRows::OnApplied(uint64_t term, uint64_t last) {
  std::shared_ptr<VersionedRows> former;  // no step waits while it is freed
  MutexLock lock(mu_);
  if (term != term_ || last <= applied_) return;
  ++events_;
  applied_ = last;
  held_bytes_ = 0;
  waits_since_ms_ = clock_->MonotonicMs();
  former = rows_;
  if (rows_ != nullptr && rows_->versions().size() > kRowsOfSteps) DropApplied();
  Publish();
}

bool UnloggedRows::IsDue() const {
  MutexLock lock(mu_);
  if (last_ == applied_) return false;
  return held_bytes_ > kMaxHeldBytes || clock_->MonotonicMs() - waits_since_ms_ >= kMaxWaitMs;
}

}  // namespace openefs::metadata
