#include "server/cache/result_table.h"

#include <utility>

namespace openefs::cache {
namespace {

// Its node in the list, two slots of the index, the shared pointer's counts, and what the allocator
// adds to four blocks.
constexpr size_t kOverheadOfResult = 192;
constexpr size_t kFewestResults = 64;

size_t BytesOfResult(const LeasedResult& result) {
  return sizeof(result) + kOverheadOfResult + result.key.capacity() + result.answer.capacity() +
         result.inodes.capacity() * sizeof(InodeId);
}

}  // namespace

LeasedResultPtr ResultTable::Find(absl::string_view key) {
  const auto found = by_key_.find(key);
  if (found == by_key_.end()) return nullptr;
  results_.splice(results_.begin(), results_, found->second);
  return results_.front();
}

void ResultTable::Put(LeasedResultPtr result) {
  Erase(result->key);
  const size_t bytes = BytesOfResult(*result);
  if (bytes > max_bytes_ / kFewestResults) return;
  while (bytes_ + bytes > max_bytes_) Erase(results_.back()->key);
  bytes_ += bytes;
  results_.push_front(std::move(result));
  by_key_.emplace(results_.front()->key, results_.begin());
}

void ResultTable::Erase(absl::string_view key) {
  const auto found = by_key_.find(key);
  if (found == by_key_.end()) return;
  const Results::iterator result = found->second;
  bytes_ -= BytesOfResult(**result);
  by_key_.erase(found);
  results_.erase(result);
}

void ResultTable::Clear() {
  by_key_ = {};
  results_.clear();
  bytes_ = 0;
}

}  // namespace openefs::cache
