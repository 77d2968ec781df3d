#include "metadata/fsck/tally.h"

namespace openefs::metadata {
namespace {

// Of the hash table, at its emptiest and while it grows.
constexpr size_t kBytesPerRecentKey = 128;

void AddTo(Tally::Sums* sums, Tally::Sums more) {
  sums->first += more.first;
  sums->second += more.second;
}

}  // namespace

Tally::Tally(Reporter* reporter)
    : most_recent_(reporter->sorter_bytes() / kBytesPerRecentKey), addends_(reporter) {}

void Tally::Add(Key key, Sums sums) {
  AddTo(&recent_[{key.id, key.minor}], sums);
  if (recent_.size() > most_recent_) Flush();
}

void Tally::Flush() {
  for (const auto& [key, sums] : recent_) addends_.Add({{key.first, key.second}, sums});
  recent_.clear();
}

void Tally::EndAdding() {
  if (std::exchange(is_sorted_, true)) return;
  Flush();
  addends_.Sort();
}

Tally::Sums Tally::TakeFront(Key key) {
  Sums sums;
  for (; !addends_.empty() && addends_.front().key == key; addends_.Pop())
    AddTo(&sums, addends_.front().sums);
  return sums;
}

Tally::Sums Tally::Take(Key key, Visitor passed) {
  EndAdding();
  while (!addends_.empty() && addends_.front().key < key) {
    const Key smaller = addends_.front().key;
    passed(smaller, TakeFront(smaller));
  }
  return TakeFront(key);
}

Tally::Sums Tally::Take(Key key) {
  return Take(key, [](Key, Sums) {});
}

void Tally::Finish() {
  TakeRest([](Key, Sums) {});
}

void Tally::TakeRest(Visitor passed) {
  EndAdding();
  while (!addends_.empty()) {
    const Key key = addends_.front().key;
    passed(key, TakeFront(key));
  }
}

}  // namespace openefs::metadata
