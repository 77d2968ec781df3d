#include "metadata/cache/read_ahead.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "metadata/schema/keys.h"

namespace openefs::metadata {
namespace {

// Nearly every snapshot ends before so many look-ups, and pays only for counting them.
constexpr uint64_t kLookUpsIgnored = 8;
// A scan costs several look-ups to begin, and a tenth of one for each row.
constexpr uint64_t kShortestRun = 16;
constexpr uint64_t kLongestStep = 8;
// A window is as long as the run so far, up to this. That also bounds the deleted rows in it.
constexpr uint64_t kLongestWindow = 256;
constexpr size_t kMaxWindowBytes = 64 << 10;

}  // namespace

std::optional<bool> ReadAhead::Find(absl::string_view key, std::string* value) {
  if (!has_read_.load(std::memory_order_relaxed) || key.size() < kKeyPrefixBytes)
    return std::nullopt;
  const MutexLock lock(mu_);
  const auto run = runs_.find(static_cast<uint8_t>(TagOf(key)));
  if (run == runs_.end()) return std::nullopt;
  const Window& window = run->second.ahead;
  if (key < window.begin || key >= window.end) return std::nullopt;
  const auto row = std::ranges::partition_point(
      window.rows, [key](const auto& each) { return each.first < key; });
  if (row == window.rows.end() || row->first != key) return false;
  *value = row->second;
  return true;
}

void ReadAhead::NoteLookUp(const KvSnapshot& stored, absl::string_view key) {
  if (look_ups_.fetch_add(1, std::memory_order_relaxed) < kLookUpsIgnored) return;
  if (key.size() < kKeyPrefixBytes + sizeof(uint64_t)) return;
  const auto tag = static_cast<uint8_t>(TagOf(key));
  const absl::string_view stem = key.substr(0, key.size() - sizeof(uint64_t));
  const uint64_t number = DecodeU64(key.substr(stem.size()));
  uint64_t count = 0;
  {
    const MutexLock lock(mu_);
    Run& run = runs_[tag];
    const bool continues =
        run.stem == stem && number > run.last && number - run.last <= kLongestStep;
    run.stem.assign(stem.data(), stem.size());
    run.length = continues ? run.length + 1 : 1;
    if (run.length >= kShortestRun) count = std::min({run.length, kLongestWindow, ~number});
    run.last = number + count;
    run.length += count;
  }
  if (count == 0) return;
  Window window =
      Read(stored, std::string(key), absl::StrCat(stem, EncodeU64(number + count)) + '\0');
  const MutexLock lock(mu_);
  runs_[tag].ahead = std::move(window);
  has_read_ = true;
}

ReadAhead::Window ReadAhead::Read(const KvSnapshot& stored, std::string begin, std::string end) {
  Window window{std::move(begin), std::move(end), {}};
  size_t bytes = 0;
  for (const auto it = stored.Scan(window.begin, window.end); it->Valid(); it->Next()) {
    bytes += it->Key().size() + it->Value().size();
    if (bytes > kMaxWindowBytes) {
      window.end = std::string(it->Key());
      break;
    }
    window.rows.emplace_back(it->Key(), it->Value());
  }
  return window;
}

}  // namespace openefs::metadata
