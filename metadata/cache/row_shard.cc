#include "metadata/cache/row_shard.h"

#include <cstring>
#include <new>
#include <utility>

namespace openefs::metadata {
namespace {

// The allocator's own, a place in the ring, and one in a hash table that is on average between half
// full and full.
constexpr size_t kRowOverhead = 32;

}  // namespace

RowShard::Value RowShard::Row::value() {
  if (!exists) return std::nullopt;
  return absl::string_view(data() + key_bytes, value_bytes);
}

size_t RowShard::BytesOf(const Row& row) {
  return sizeof(Row) + kRowOverhead + row.key_bytes + row.value_bytes;
}

void RowShard::Clear() {
  rows_ = Index();
  ring_ = Ring();
  hand_ = 0;
  bytes_ = 0;
}

void RowShard::SetMaxBytes(size_t max_bytes) {
  max_bytes_ = max_bytes;
  if (bytes_ > max_bytes_) Clear();
}

std::optional<RowShard::Value> RowShard::Find(absl::string_view key) {
  const auto found = rows_.find(key);
  if (found == rows_.end()) return std::nullopt;
  (*found)->wanted = true;
  return (*found)->value();
}

// A row that was asked for before is one that is wanted.
void RowShard::Remember(absl::string_view key, Value value) {
  const auto found = rows_.find(key);
  const bool known = found != rows_.end();
  const size_t value_bytes = value.has_value() ? value->size() : 0;
  if (known && (*found)->exists == value.has_value() && (*found)->value_bytes == value_bytes) {
    Row* row = *found;
    if (value_bytes != 0) std::memcpy(row->data() + row->key_bytes, value->data(), value_bytes);
    row->wanted = true;
    return;
  }
  if (known) Erase(*found);
  if (value_bytes <= kMaxValueBytes) Add(key, value, known);
}

void RowShard::Update(absl::string_view key, Value value) {
  if (rows_.contains(key)) Remember(key, value);
}

void RowShard::Drop(absl::string_view key) {
  if (const auto found = rows_.find(key); found != rows_.end()) Erase(*found);
}

void RowShard::Add(absl::string_view key, Value value, bool wanted) {
  const absl::string_view bytes = value.value_or(absl::string_view());
  auto* row = new (::operator new(sizeof(Row) + key.size() + bytes.size()))
      Row{static_cast<uint32_t>(key.size()), static_cast<uint32_t>(bytes.size()), 0,
          value.has_value(), wanted};
  std::memcpy(row->data(), key.data(), key.size());
  if (!bytes.empty()) std::memcpy(row->data() + key.size(), bytes.data(), bytes.size());
  const size_t before = ring_.size();
  while (!ring_.empty() && bytes_ + BytesOf(*row) > max_bytes_) EvictOne();
  const bool evicted = ring_.size() < before;
  row->place = static_cast<uint32_t>(ring_.size());
  ring_.emplace_back(row);
  rows_.insert(row);
  bytes_ += BytesOf(*row);
  if (evicted) SwapPlaces(row->place, hand_ - 1);  // the hand comes to it after all others
}

void RowShard::SwapPlaces(size_t a, size_t b) {
  std::swap(ring_[a], ring_[b]);
  ring_[a]->place = static_cast<uint32_t>(a);
  ring_[b]->place = static_cast<uint32_t>(b);
}

void RowShard::Erase(Row* row) {
  rows_.erase(row);
  bytes_ -= BytesOf(*row);
  SwapPlaces(row->place, ring_.size() - 1);
  ring_.pop_back();
}

void RowShard::EvictOne() {
  while (true) {
    if (hand_ >= ring_.size()) hand_ = 0;
    Row* row = ring_[hand_++].get();
    if (!std::exchange(row->wanted, false)) return Erase(row);
  }
}

}  // namespace openefs::metadata
