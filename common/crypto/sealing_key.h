// Keeps secrets where others may read: AES-256 in Galois/counter mode.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"

namespace openefs {

// Any thread.
class SealingKey {
 public:
  static constexpr size_t kBytes = 32;
  static constexpr size_t kOverheadBytes = 29;  // by which a sealed text is longer

  // `older`: keys that it has taken the place of. They open what they have sealed, and seal
  // nothing.
  explicit SealingKey(std::string bytes, std::vector<std::string> older = {});
  ~SealingKey();
  SealingKey(const SealingKey&) = default;
  SealingKey(SealingKey&&) = default;
  SealingKey& operator=(const SealingKey&) = default;
  SealingKey& operator=(SealingKey&&) = default;

  // Another text each time. `context` says what the secret is for: it opens with the same alone, so
  // that nobody puts one where another one belongs.
  std::string Seal(std::string_view secret, std::string_view context) const;

  // DATA_LOSS: it was sealed by another key or for something else, or was changed.
  absl::StatusOr<std::string> Open(std::string_view sealed, std::string_view context) const;

  // `bytes` that follow from this key and `purpose` alone, and tell nothing about either (HKDF, RFC
  // 5869): the same on every host that has the key.
  std::string Derive(std::string_view purpose, size_t bytes) const;
  // The key `bytes`, which has taken the place of this one.
  SealingKey ReplacedBy(std::string bytes) const { return SealingKey(std::move(bytes), keys_); }
  bool has_older() const { return keys_.size() > 1; }
  SealingKey Older() const;  // without the one that seals: the next one does. Only if there is one
  // Whether an older key alone opens it.
  bool NeedsOlder(std::string_view sealed, std::string_view context) const;

 private:
  std::vector<std::string> keys_;  // the first one seals
};

}  // namespace openefs
