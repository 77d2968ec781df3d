#include "metadata/kv/transaction.h"

#include <iterator>
#include <utility>

#include "absl/strings/escaping.h"
#include "common/check.h"
#include "common/log.h"

namespace openefs::metadata {
namespace {

// An OPEN or a small write changes no more rows than this. Reads change none, and reserve nothing.
constexpr size_t kUsualChanges = 12;

class MeteredIterator final : public KvIterator {
 public:
  MeteredIterator(std::unique_ptr<KvIterator> it, RowMeter* meter)
      : it_(std::move(it)), meter_(meter) {}
  bool Valid() const override { return it_->Valid(); }
  absl::string_view Key() const override { return it_->Key(); }
  absl::string_view Value() const override { return it_->Value(); }
  void Next() override {
    meter_->Touch();
    it_->Next();
  }

 private:
  const std::unique_ptr<KvIterator> it_;
  RowMeter* const meter_;
};

}  // namespace

bool Transaction::Get(absl::string_view key, std::string* value) const {
  meter_.Touch();
  const size_t row = changes_.Find(key);
  if (row == ChangeTable::kNone) return base_->Get(key, value);
  return CopyValue(changes_.at(row), value);
}

bool Transaction::Contains(absl::string_view key) const { return Get(key, &scratch_); }

const std::string* Transaction::Peek(absl::string_view key) const {
  Change& peeked = PeekSlot(key);
  if (key != peeked.first) {
    std::string value;
    const size_t row = changes_.Find(key);
    const bool found =
        row == ChangeTable::kNone ? base_->Get(key, &value) : CopyValue(changes_.at(row), &value);
    peeked = {std::string(key), found ? std::optional(std::move(value)) : std::nullopt};
  }
  return peeked.second.has_value() ? &*peeked.second : nullptr;
}

void Transaction::Put(std::string key, std::string value) { Set(std::move(key), std::move(value)); }

void Transaction::PutUnused(std::string key, std::string value) {
  const bool first = Set(std::move(key), std::move(value));
  OPENEFS_CHECK(first);
  changes_.at(changes_.size() - 1).unused_before = true;
}

void Transaction::Delete(std::string key) { Set(std::move(key), std::nullopt); }

bool Transaction::Set(std::string key, std::optional<std::string> value) {
  meter_.Touch();
  if (Change& peeked = PeekSlot(key); key == peeked.first) peeked.first.clear();
  const size_t place = undo_.size();
  if (place == 0) {
    changes_.Reserve(kUsualChanges);
    last_change_.reserve(kUsualChanges);
    undo_.reserve(kUsualChanges);
  }
  const auto [row, added] = changes_.Add(std::move(key));
  if (added) last_change_.push_back(place);
  std::optional<std::string>& current = changes_.at(row).second;
  undo_.push_back({row, !added, std::move(current), last_change_[row]});
  current = std::move(value);
  last_change_[row] = place;
  return added;
}

std::unique_ptr<KvIterator> Transaction::Scan(absl::string_view begin,
                                              absl::string_view end) const {
  meter_.Touch();
  return std::make_unique<MeteredIterator>(
      ScanBoth(base_->Scan(begin, std::max(begin, end)), changes_.Within(begin, end)), &meter_);
}

void Transaction::RollbackTo(size_t mark) {
  OPENEFS_CHECK(mark <= undo_.size());
  for (Change& peeked : peeked_) peeked.first.clear();
  for (; undo_.size() > mark; undo_.pop_back()) {
    Undo& undo = undo_.back();
    if (undo.was_changed) {
      last_change_[undo.row] = undo.last_change;
      changes_.at(undo.row).second = std::move(undo.value);
      continue;
    }
    OPENEFS_CHECK(undo.row + 1 == changes_.size());  // what came after it is undone
    changes_.RemoveLast();
    last_change_.pop_back();
  }
}

void Transaction::VisitChangesSince(size_t mark, Visitor visit) const {
  OPENEFS_CHECK(mark <= undo_.size());
  for (size_t i = mark; i < undo_.size(); ++i) {
    const size_t row = undo_[i].row;
    if (last_change_[row] != i) continue;  // it was changed again since
    const Change& change = changes_.at(row);
    visit(change.first, change.second);
  }
}

bool Transaction::GetAt(size_t mark, absl::string_view key, std::string* value) const {
  const size_t row = changes_.Find(key);
  if (row == ChangeTable::kNone) return base_->Get(key, value);
  const std::optional<std::string>* then = &changes_.at(row).second;
  for (size_t place = last_change_[row]; place >= mark; place = undo_[place].last_change) {
    if (!undo_[place].was_changed) return base_->Get(key, value);
    then = &undo_[place].value;
  }
  if (then->has_value()) *value = **then;
  return then->has_value();
}

KvWrites Transaction::TakeWrites() {
  Changes changes = TakeChanges();
  return KvWrites(std::make_move_iterator(changes.begin()), std::make_move_iterator(changes.end()));
}

std::vector<std::string> FirstKeys(const Transaction& txn, absl::string_view begin,
                                   absl::string_view end, size_t limit) {
  std::vector<std::string> found;
  auto it = txn.Scan(begin, end);
  for (; it->Valid() && found.size() < limit; it->Next()) found.emplace_back(it->Key());
  return found;
}

std::vector<std::string> KeysUnder(const Transaction& txn, const std::string& prefix,
                                   size_t limit) {
  return FirstKeys(txn, prefix, PrefixEnd(prefix), limit);
}

void CorruptRecord(absl::string_view key) {
  Log(LogLevel::kError, "metadata.corrupt_record", {{"key", absl::BytesToHexString(key)}});
  OPENEFS_CHECK(!"a record of the metadata store parses");
  std::unreachable();
}

}  // namespace openefs::metadata
