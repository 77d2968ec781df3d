#include "metadata/service/unlogged_rows.h"

#include <algorithm>
#include <utility>

#include "common/limits.h"
#include "common/turn.h"
#include "metadata/service/proposal_queue.h"
#include "metadata/state/unlogged_table.h"
#include "metadata/store/changes.h"
#include "metadata/store/keys.h"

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

// Ends a step that scans opens while an entry is under way. What it would find lies outside its
// scopes, and need not fit together.
struct MustRunAlone {};
// Each scan passes all rows that wait. Who needs more ends much state, which an entry does better.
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

}  // namespace

// For a step.
class UnloggedRows::StepView final : public KvSnapshot {
 public:
  StepView(const UnloggedRows* rows, std::unique_ptr<KvSnapshot> base, bool is_alone)
      : rows_(rows), base_(std::move(base)), is_alone_(is_alone) {}

  bool Get(absl::string_view key, std::string* value) const override {
    bool exists = false;
    if (IsUnloggedKey(key) && rows_->Find(key, value, &exists)) return exists;
    return base_->Get(key, value);
  }
  std::unique_ptr<KvIterator> Scan(absl::string_view begin, absl::string_view end) const override {
    if (!IsUnloggedKey(begin)) return base_->Scan(begin, end);
    if (!is_alone_) throw MustRunAlone();
    if (++scans_ > kMostScans) throw ScansTooOften();
    return ScanBoth(*base_, rows_->CopyWithin(begin, end), begin, end);
  }

 private:
  const UnloggedRows* const rows_;
  const std::unique_ptr<KvSnapshot> base_;
  const bool is_alone_;
  mutable int scans_ = 0;
};

// Over a view that ends with the next write: a row that went from here since is in what was
// written.
class UnloggedRows::LiveView final : public KvSnapshot {
 public:
  LiveView(const UnloggedRows* rows, std::unique_ptr<KvSnapshot> base)
      : rows_(rows), base_(std::move(base)) {}

  bool Get(absl::string_view key, std::string* value) const override {
    bool exists = false;
    if (!IsUnloggedKey(key) || !rows_->Find(key, value, &exists)) return base_->Get(key, value);
    // Whether the view has ended: what was removed may refer to what the reader saw before.
    std::string below;
    if (!exists) (void)base_->Get(key, &below);
    return exists;
  }
  std::unique_ptr<KvIterator> Scan(absl::string_view begin, absl::string_view end) const override {
    return base_->Scan(begin, end);
  }

 private:
  const UnloggedRows* const rows_;
  const std::unique_ptr<KvSnapshot> base_;
};

class UnloggedRows::FrozenView final : public KvSnapshot {
 public:
  FrozenView(Rows rows, std::unique_ptr<KvSnapshot> base)
      : rows_(std::move(rows)), base_(std::move(base)) {}

  bool Get(absl::string_view key, std::string* value) const override {
    const auto row = IsUnloggedKey(key) ? rows_.find(key) : rows_.end();
    if (row == rows_.end()) return base_->Get(key, value);
    if (row->second.value.has_value()) *value = *row->second.value;
    return row->second.value.has_value();
  }
  std::unique_ptr<KvIterator> Scan(absl::string_view begin, absl::string_view end) const override {
    if (!IsUnloggedKey(begin)) return base_->Scan(begin, end);
    return ScanBoth(*base_, Within(rows_, begin, end), begin, end);
  }

 private:
  const Rows rows_;
  const std::unique_ptr<KvSnapshot> base_;
};

void UnloggedRows::Begin(uint64_t term) {
  MutexLock lock(mu_);
  MutexLock rows_lock(rows_mu_);
  rows_.clear();
  rows_term_ = term;
  count_.store(0, std::memory_order_release);
  term_ = term;
  state_lags_ = false;
  last_ = proposed_ = applied_ = 0;
  held_bytes_ = 0;
  environment_ = {};
}

void UnloggedRows::AfterEntries(uint64_t rows, absl::AnyInvocable<void()> retry) {
  {
    MutexLock lock(mu_);
    if (entries_ != 0) {
      ++waiting_steps_;
      waiting_rows_ += rows;
      return waiting_.push_back(std::move(retry));
    }
  }
  retry();
}

bool UnloggedRows::MeetsEntry(const Scopes& scopes) const {
  for (const Scope& scope : scopes) {
    if (scopes_.contains(scope)) return true;
  }
  return false;
}

UnloggedRows::Outcome UnloggedRows::WaitOrLog() const {
  return waiting_rows_ < kMostWaitingRows ? Outcome::kWait : Outcome::kLog;
}

UnloggedRows::Outcome UnloggedRows::Run(const Scopes& scopes, Source source, Step apply,
                                        absl::AnyInvocable<void(absl::Status)> held) {
  MutexLock lock(mu_);
  if (term_ == 0 || state_lags_ || held_bytes_ > kMostHeldBytes) return Outcome::kLog;
  if (MeetsEntry(scopes)) return WaitOrLog();
  pb::UnloggedRows step;
  try {
    if (const Outcome outcome = Apply(source, apply, &step); outcome != Outcome::kTaken) {
      return outcome;
    }
  } catch (const NotInMemory& miss) {
    return miss.needs_disk ? Outcome::kOnDisk : Outcome::kOvertaken;
  } catch (const MustRunAlone&) {
    return WaitOrLog();
  } catch (const ScansTooOften&) {
    return Outcome::kLog;
  }
  if (last_ == applied_) waits_since_ms_ = clock_->MonotonicMs();
  std::string data = step.SerializeAsString();
  held_bytes_ += data.size();
  // In the order of the numbers: nothing is called back inside.
  node_->AppendVolatile(group_, {term_, ++last_, std::move(data), applied_ + 1}, std::move(held));
  return Outcome::kTaken;
}

UnloggedRows::Outcome UnloggedRows::Apply(Source source, Step apply, pb::UnloggedRows* step) {
  std::unique_ptr<KvSnapshot> view =
      source == Source::kMemory ? machine_->MemoryView() : machine_->Snapshot();
  const KvSnapshot& state = *view;
  StepEnvironment environment = {.next_id = environment_.next_id, .end_id = environment_.end_id};
  Transaction txn(std::make_unique<StepView>(this, std::move(view), entries_ == 0));
  if (!ReserveIds(txn, &environment) || !apply(txn, environment)) return Outcome::kLog;
  Changes changes = txn.TakeChanges();
  const auto fits = [rules = machine_->rules()](const ChangedRow& row) {
    return IsUnloggedKey(row.first, rules);
  };
  if (!std::ranges::all_of(changes, fits)) return Outcome::kLog;
  if (environment.runs_alone && entries_ != 0) return WaitOrLog();
  FindUnknown(state, &changes);
  Take(std::move(changes), step);
  environment_ = environment;
  return Outcome::kTaken;
}

// What the state has not got need not be removed from it when it goes.
void UnloggedRows::FindUnknown(const KvSnapshot& state, Changes* changes) const {
  std::string value;
  bool exists = false;
  for (ChangedRow& change : *changes) {
    if (change.unused_before || !change.second.has_value()) continue;
    if (Find(change.first, &value, &exists)) continue;
    change.unused_before = !state.Get(change.first, &value);
  }
}

void UnloggedRows::Take(Changes changes, pb::UnloggedRows* step) {
  MutexLock lock(rows_mu_);
  for (ChangedRow& change : changes) {
    pb::UnloggedRows::Row* row = step->add_rows();
    row->set_key(change.first);
    row->set_removed(!change.second.has_value());
    if (change.second.has_value()) row->set_value(*change.second);
    Keep(last_ + 1, std::move(change));
  }
  count_.store(rows_.size(), std::memory_order_release);
}

// Of most opens nobody below ever hears.
void UnloggedRows::Keep(uint64_t step, ChangedRow change) {
  const auto row = rows_.find(change.first);
  const bool unknown = row == rows_.end() ? change.unused_before : row->second.unknown_below;
  if (unknown && !change.second.has_value()) {
    if (row != rows_.end()) rows_.erase(row);
    return;
  }
  rows_[std::move(change.first)] = {std::move(change.second), step, unknown};
}

bool UnloggedRows::Find(absl::string_view key, std::string* value, bool* exists) const {
  MutexLock lock(rows_mu_);
  const auto row = rows_.find(key);
  if (row == rows_.end()) return false;
  *exists = row->second.value.has_value();
  if (*exists) *value = *row->second.value;
  return true;
}

// Few steps scan, so the rows are in no order. kMostHeldBytes bounds the search.
Changes UnloggedRows::Within(const Rows& rows, absl::string_view begin, absl::string_view end) {
  Changes within;
  for (const auto& [key, row] : rows) {
    if (key >= begin && key < end) within.emplace_back(key, row.value);
  }
  return within;
}

Changes UnloggedRows::CopyWithin(absl::string_view begin, absl::string_view end) const {
  MutexLock lock(rows_mu_);
  return Within(rows_, begin, end);
}

// The view first: what goes from here after that ends it.
std::unique_ptr<KvSnapshot> UnloggedRows::MemoryView() {
  std::unique_ptr<KvSnapshot> base = machine_->MemoryView();
  if (count_.load(std::memory_order_acquire) == 0) return base;
  return std::make_unique<LiveView>(this, std::move(base));
}

// The rows first: what went from here before that is in the snapshot. The snapshot may also have
// some of them, and entries that changed those since.
std::unique_ptr<KvSnapshot> UnloggedRows::Snapshot() {
  Rows rows;
  uint64_t term = 0;
  {
    MutexLock lock(rows_mu_);
    rows = rows_;
    term = rows_term_;
  }
  std::unique_ptr<KvSnapshot> base = machine_->Snapshot();
  if (rows.empty()) return base;
  const uint64_t missing = FirstMissingStep(*base, term);
  absl::erase_if(rows, [missing](const auto& row) { return row.second.step < missing; });
  return std::make_unique<FrozenView>(std::move(rows), std::move(base));
}

UnloggedRows::EntryUnderWay UnloggedRows::BeginEntry(pb::MetadataEntry* entry) {
  Scopes scopes = ScopesOfEntry(*entry, machine_->rules());
  MutexLock lock(mu_);
  ++entries_;
  for (const Scope& scope : scopes) ++scopes_[scope];
  if (last_ != applied_) AddTo(entry);
  return {term_, std::move(scopes), entry->unlogged().last()};
}

// Also an entry without news says which steps it comes after, while the one that brings them may
// still get lost.
void UnloggedRows::AddTo(pb::MetadataEntry* entry) {
  pb::UnloggedRows* unlogged = entry->mutable_unlogged();
  unlogged->set_term(term_);
  unlogged->set_first(proposed_ + 1);
  unlogged->set_last(last_);
  MutexLock rows_lock(rows_mu_);
  for (auto& [key, row] : rows_) {
    if (row.step <= proposed_) continue;
    row.unknown_below = false;
    pb::UnloggedRows::Row* added = unlogged->add_rows();
    added->set_key(key);
    added->set_removed(!row.value.has_value());
    if (row.value.has_value()) added->set_value(*row.value);
  }
  proposed_ = last_;
}

void UnloggedRows::EndEntry(const EntryUnderWay& entry, const absl::Status& outcome) {
  std::vector<absl::AnyInvocable<void()>> retries;
  {
    MutexLock lock(mu_);
    if (entry.term == term_ && absl::IsUnknown(outcome)) state_lags_ = true;
    // If the state has not got its steps, they go with the next entry again.
    if (applied_ < entry.last_step) proposed_ = applied_;
    for (const Scope& scope : entry.scopes) {
      if (--scopes_.at(scope) == 0) scopes_.erase(scope);
    }
    if (--entries_ == 0) {
      retries.swap(waiting_);
      waiting_rows_ = 0;
    }
  }
  const Turn turn;  // the steps share a message to each replica
  for (auto& retry : retries) retry();
  waiting_steps_ -= retries.size();
}

void UnloggedRows::OnApplied(uint64_t term, uint64_t last) {
  MutexLock lock(mu_);
  if (term != term_ || last <= applied_) return;
  applied_ = last;
  held_bytes_ = 0;
  waits_since_ms_ = clock_->MonotonicMs();
  MutexLock rows_lock(rows_mu_);
  absl::erase_if(rows_, [last](const auto& row) { return row.second.step <= last; });
  count_.store(rows_.size(), std::memory_order_release);
}

bool UnloggedRows::IsDue() const {
  MutexLock lock(mu_);
  if (last_ == applied_) return false;
  return held_bytes_ > kMaxHeldBytes || clock_->MonotonicMs() - waits_since_ms_ >= kMaxWaitMs;
}

}  // namespace openefs::metadata
