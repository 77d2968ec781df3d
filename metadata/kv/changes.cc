#include "metadata/kv/changes.h"

#include <algorithm>
#include <utility>

namespace openefs::metadata {
namespace {

bool KeyBelow(const Change* a, const Change* b) { return a->first < b->first; }

OrderedChanges::const_iterator FirstAtOrAfter(const OrderedChanges& changes,
                                              absl::string_view key) {
  return std::lower_bound(
      changes.begin(), changes.end(), key,
      [](const Change* change, absl::string_view bound) { return change->first < bound; });
}

// Two sorted sequences merged; where both have a key, the change wins.
class MergedIterator final : public KvIterator {
 public:
  MergedIterator(std::unique_ptr<KvIterator> base, OrderedChanges changes)
      : base_(std::move(base)), changes_(std::move(changes)) {
    Settle();
  }
  bool Valid() const override { return at_change_ || base_->Valid(); }
  absl::string_view Key() const override { return at_change_ ? (*change_)->first : base_->Key(); }
  absl::string_view Value() const override {
    return at_change_ ? absl::string_view(*(*change_)->second) : base_->Value();
  }
  void Next() override {
    if (at_change_) {
      ++change_;
    } else {
      base_->Next();
    }
    Settle();
  }

 private:
  // Moves both sides to the next key that exists and decides whose it is.
  void Settle() {
    at_change_ = false;
    while (change_ != changes_.end()) {
      const auto& [key, value] = **change_;
      if (base_->Valid() && base_->Key() < key) return;
      if (base_->Valid() && base_->Key() == key) base_->Next();  // overridden
      if (value.has_value()) {
        at_change_ = true;
        return;
      }
      ++change_;
    }
  }

  const std::unique_ptr<KvIterator> base_;
  const OrderedChanges changes_;
  OrderedChanges::const_iterator change_ = changes_.begin();
  bool at_change_ = false;
};

}  // namespace

std::unique_ptr<KvIterator> ScanBoth(std::unique_ptr<KvIterator> base, OrderedChanges changes) {
  if (changes.empty()) return base;
  return std::make_unique<MergedIterator>(std::move(base), std::move(changes));
}

std::pair<size_t, bool> ChangeTable::Add(std::string key) {
  const size_t place = rows_.size();
  if (const size_t found = Find(key); found != kNone) return {found, false};
  index_.emplace(rows_.emplace_back(std::move(key), std::nullopt).first, place);
  return {place, true};
}

void ChangeTable::RemoveLast() {
  const Change& last = rows_.back();
  if (ordered_.size() == rows_.size()) ordered_.erase(FirstAtOrAfter(ordered_, last.first));
  index_.erase(last.first);
  rows_.pop_back();
}

OrderedChanges ChangeTable::Within(absl::string_view begin, absl::string_view end) const {
  const size_t known = ordered_.size();
  for (size_t place = known; place < rows_.size(); ++place) ordered_.push_back(&rows_[place]);
  SortTail(ordered_, known, KeyBelow);
  const auto first = FirstAtOrAfter(ordered_, begin);
  const auto is_beyond = [end](const Change* row) { return row->first >= end; };
  return OrderedChanges(first, std::find_if(first, ordered_.cend(), is_beyond));
}

Changes ChangeTable::Take() {
  index_.clear();
  ordered_.clear();
  return std::exchange(rows_, {});
}

}  // namespace openefs::metadata
