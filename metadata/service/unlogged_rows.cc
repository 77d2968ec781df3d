#include "metadata/service/unlogged_rows.h"

#include <algorithm>
#include <utility>

#include "common/limits.h"
#include "metadata/service/proposal_queue.h"
#include "metadata/state/unlogged_table.h"
#include "metadata/store/keys.h"

namespace openefs::metadata {
namespace {

// Of a client that opened a file and is idle: from then on every replica has it on disk.
constexpr int64_t kMaxWaitMs = 1'000;
// What followers hold, and a voter has to send to whoever stands for election.
constexpr size_t kMaxHeldBytes = size_t{1} << 20;
// Beyond it the log has to catch up first.
constexpr size_t kMostHeldBytes = 4 * kMaxHeldBytes;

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
  StepView(const UnloggedRows* rows, std::unique_ptr<KvSnapshot> base)
      : rows_(rows), base_(std::move(base)) {}

  bool Get(absl::string_view key, std::string* value) const override {
    bool exists = false;
    if (IsUnloggedKey(key) && rows_->Find(key, value, &exists)) return exists;
    return base_->Get(key, value);
  }
  std::unique_ptr<KvIterator> Scan(absl::string_view begin, absl::string_view end) const override {
    if (IsUnloggedKey(begin)) throw NeedsLog();
    return base_->Scan(begin, end);
  }

 private:
  const UnloggedRows* const rows_;
  const std::unique_ptr<KvSnapshot> base_;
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
    if (IsUnloggedKey(begin)) throw NeedsLog();
    return base_->Scan(begin, end);
  }

 private:
  const Rows rows_;
  const std::unique_ptr<KvSnapshot> base_;
};

void UnloggedRows::Begin(uint64_t term) {
  MutexLock lock(mu_);
  MutexLock rows_lock(rows_mu_);
  rows_.clear();
  count_.store(0, std::memory_order_release);
  term_ = term;
  last_ = proposed_ = applied_ = 0;
  held_bytes_ = 0;
  environment_ = {};
}

void UnloggedRows::BeginConflict(const Conflict& conflict) {
  if (conflict.scopes.empty()) return;
  MutexLock lock(mu_);
  for (const Scope& scope : conflict.scopes) {
    UnderWay& under_way = under_way_[scope];
    ++(conflict.is_step ? under_way.steps : under_way.changes);
  }
}

void UnloggedRows::EndConflict(const Conflict& conflict) {
  if (conflict.scopes.empty()) return;
  std::vector<absl::AnyInvocable<void()>> go_on;
  {
    MutexLock lock(mu_);
    for (const Scope& scope : conflict.scopes) {
      UnderWay& under_way = under_way_.at(scope);
      --(conflict.is_step ? under_way.steps : under_way.changes);
      if (under_way.steps != 0) continue;
      for (auto& done : std::exchange(under_way.waiting, {})) go_on.push_back(std::move(done));
      if (under_way.changes == 0) under_way_.erase(scope);
    }
  }
  for (auto& done : go_on) done();
}

void UnloggedRows::AfterLoggedSteps(Scope client, absl::AnyInvocable<void()> done) {
  {
    MutexLock lock(mu_);
    const auto found = under_way_.find(client);
    if (found != under_way_.end() && found->second.steps > 0) {
      return found->second.waiting.push_back(std::move(done));
    }
  }
  done();
}

std::optional<UnloggedRows::Outcome> UnloggedRows::Hindrance(const Scopes& scopes) const {
  if (term_ == 0 || held_bytes_ > kMostHeldBytes) return Outcome::kLog;
  std::optional<Outcome> hindrance;
  for (const Scope& scope : scopes) {
    const auto found = under_way_.find(scope);
    if (found == under_way_.end()) continue;
    if (found->second.changes != 0) return Outcome::kLog;
    hindrance = Outcome::kWait;
  }
  return hindrance;
}

UnloggedRows::Outcome UnloggedRows::Run(const Scopes& scopes, Step apply,
                                        absl::AnyInvocable<void(absl::Status)> held) {
  MutexLock lock(mu_);
  if (const std::optional<Outcome> hindrance = Hindrance(scopes)) return *hindrance;
  pb::UnloggedRows step;
  try {
    if (!Apply(apply, &step)) return Outcome::kLog;
  } catch (const NotInMemory& miss) {
    return miss.needs_disk ? Outcome::kOnDisk : Outcome::kOvertaken;
  } catch (const NeedsLog&) {
    return Outcome::kLog;
  }
  if (last_ == applied_) waits_since_ms_ = clock_->MonotonicMs();
  std::string data = step.SerializeAsString();
  held_bytes_ += data.size();
  // In the order of the numbers: nothing is called back inside.
  node_->AppendVolatile(group_, {term_, ++last_, std::move(data), applied_ + 1}, std::move(held));
  return Outcome::kTaken;
}

bool UnloggedRows::Apply(Step apply, pb::UnloggedRows* step) {
  std::unique_ptr<KvSnapshot> view = machine_->MemoryView();
  const KvSnapshot& state = *view;
  Transaction txn(std::make_unique<StepView>(this, std::move(view)));
  StepEnvironment environment = environment_;
  if (!ReserveIds(txn, &environment) || !apply(txn, environment) || environment.needs_log)
    return false;
  Changes changes = txn.TakeChanges();
  const bool fit = std::all_of(changes.begin(), changes.end(),
                               [](const ChangedRow& row) { return IsUnloggedKey(row.first); });
  if (!fit) return false;
  FindUnknown(state, &changes);
  Take(std::move(changes), step);
  environment_ = environment;
  return true;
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

// The view first: what goes from here after that ends it.
std::unique_ptr<KvSnapshot> UnloggedRows::MemoryView() {
  std::unique_ptr<KvSnapshot> base = machine_->MemoryView();
  if (count_.load(std::memory_order_acquire) == 0) return base;
  return std::make_unique<LiveView>(this, std::move(base));
}

// The rows first: what went from here before that is in the snapshot.
std::unique_ptr<KvSnapshot> UnloggedRows::Snapshot() {
  Rows rows;
  {
    MutexLock lock(rows_mu_);
    rows = rows_;
  }
  std::unique_ptr<KvSnapshot> base = machine_->Snapshot();
  if (rows.empty()) return base;
  return std::make_unique<FrozenView>(std::move(rows), std::move(base));
}

// Also an entry without news says which steps it comes after, while the one that brings them may
// still get lost.
uint64_t UnloggedRows::AddTo(pb::MetadataEntry* entry) {
  MutexLock lock(mu_);
  if (last_ == applied_) return 0;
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
  return proposed_ = last_;
}

// If the state has not got those steps, they go with the next entry again.
void UnloggedRows::OnOutcome(uint64_t last) {
  if (last == 0) return;
  MutexLock lock(mu_);
  if (applied_ < last) proposed_ = applied_;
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
