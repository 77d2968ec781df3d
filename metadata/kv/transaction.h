// A read-your-writes view: changes kept in memory over a snapshot, until they are handed to
// KvEngine::Write together. Operations see only this.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "metadata/kv/changes.h"
#include "metadata/kv/fiber.h"
#include "metadata/kv/kv.h"

namespace openefs::metadata {

// Thrown out of a Transaction by whoever touches one row more than LimitRows said.
struct TooManyRows {};

// Counts the rows that somebody looks at or changes.
class RowMeter {
 public:
  void Touch() {
    if (rows_ >= limit_) throw TooManyRows();
    if (++rows_ == many_) Fiber::WillBlock();
  }
  uint64_t rows() const { return rows_; }
  uint64_t limit() const { return limit_; }
  void set_limit(uint64_t limit) { limit_ = limit; }
  void set_many(uint64_t many) { many_ = many; }

 private:
  uint64_t rows_ = 0;
  uint64_t limit_ = UINT64_MAX;
  uint64_t many_ = UINT64_MAX;
};

class Transaction {
 public:
  explicit Transaction(std::unique_ptr<KvSnapshot> base) : base_(std::move(base)) {}

  // What the work done through this transaction comes to: every row looked at, found or not, every
  // step of a scan, every row changed. It depends on the rows and the operations alone, so that all
  // replicas count the same.
  uint64_t rows() const { return meter_.rows(); }
  // From now on `more` rows may be touched; the next one throws TooManyRows.
  static constexpr uint64_t kNoLimit = UINT64_MAX;
  void LimitRows(uint64_t more) {
    meter_.set_limit(more == kNoLimit ? kNoLimit : meter_.rows() + more);
  }
  // Rows that are touched while one of these exists count in rows(), but not against the limit.
  class Exemption {
   public:
    explicit Exemption(const Transaction& txn) : meter_(txn.meter_) { meter_.set_limit(kNoLimit); }
    ~Exemption() {
      if (limit_ != kNoLimit) meter_.set_limit(limit_ + (meter_.rows() - rows_));
    }
    Exemption(const Exemption&) = delete;
    Exemption& operator=(const Exemption&) = delete;

   private:
    RowMeter& meter_;
    const uint64_t limit_ = meter_.limit();
    const uint64_t rows_ = meter_.rows();
  };
  // A fiber that comes to so many rows leaves a thread that must not block.
  void PauseAtRows(uint64_t rows) { meter_.set_many(rows); }

  bool Get(absl::string_view key, std::string* value) const;
  bool Contains(absl::string_view key) const;
  // For a row that is read very often: it does not count in rows(), and is cached.
  // Null: there is none. The value is valid until the next call.
  const std::string* Peek(absl::string_view key) const;
  void Put(std::string key, std::string value);
  // A key that no row ever had, not even one that is gone: it has in it a number that is given out
  // once. Such rows cost little if they go soon.
  void PutUnused(std::string key, std::string value);
  void Delete(std::string key);

  // Keys in [begin, end) as they stand now. Changing the transaction ends the iterator's validity.
  std::unique_ptr<KvIterator> Scan(absl::string_view begin, absl::string_view end) const;

  // Protobuf records: a record that does not parse stops the process.
  template <typename Record>
  bool GetRecord(absl::string_view key, Record* record) const;
  template <typename Record>
  void PutRecord(std::string key, const Record& record);

  // Undo to a mark: an operation that fails half-way leaves nothing behind.
  size_t Mark() const { return undo_.size(); }
  void RollbackTo(size_t mark);

  // What changed since a mark and was not rolled back: every such key once, in no order, with its
  // value as it stands (unset: deleted).
  using Visitor =
      absl::FunctionRef<void(absl::string_view key, const std::optional<std::string>& value)>;
  void VisitChangesSince(size_t mark, Visitor visit) const;

  // As Get, for the row as it was at a mark. It does not count in rows().
  bool GetAt(size_t mark, absl::string_view key, std::string* value) const;

  // The changes; the transaction must not be used afterwards.
  Changes TakeChanges() { return changes_.Take(); }
  KvWrites TakeWrites();

 private:
  struct Undo {
    size_t row = 0;  // its place in `changes_`
    bool was_changed = false;
    // Before, if it was changed already.
    std::optional<std::string> value;
    size_t last_change = 0;
  };
  // The cache of Peek is direct-mapped by a key's last byte, which for head rows is the tag.
  Change& PeekSlot(absl::string_view key) const {
    return peeked_[key.empty() ? 0 : static_cast<uint8_t>(key.back()) % peeked_.size()];
  }
  // True: the first change of that row.
  bool Set(std::string key, std::optional<std::string> value);

  const std::unique_ptr<KvSnapshot> base_;
  ChangeTable changes_;
  std::vector<size_t> last_change_;  // of each of them: the place in `undo_`
  std::vector<Undo> undo_;
  mutable RowMeter meter_;
  mutable std::array<Change, 2> peeked_;  // without a key: none
  mutable std::string scratch_;           // a record on its way from the row to the message
};

// Up to `limit` keys in [begin, end), for whoever changes their rows: that ends a scan.
std::vector<std::string> FirstKeys(const Transaction& txn, absl::string_view begin,
                                   absl::string_view end, size_t limit);
// The same for those that begin with `prefix`. Without a limit the caller knows that they are few.
std::vector<std::string> KeysUnder(const Transaction& txn, const std::string& prefix,
                                   size_t limit = SIZE_MAX);

[[noreturn]] void CorruptRecord(absl::string_view key);

// For values met in a scan. False: it does not parse.
template <typename Record>
[[nodiscard]] bool ParseRecord(absl::string_view value, Record* record) {
  return record->ParseFromArray(value.data(), static_cast<int>(value.size()));
}

// The same where a value that does not parse stops the process.
template <typename Record>
Record ParseStored(absl::string_view key, absl::string_view value) {
  Record record;
  if (!ParseRecord(value, &record)) CorruptRecord(key);
  return record;
}

template <typename Record>
bool Transaction::GetRecord(absl::string_view key, Record* record) const {
  if (!Get(key, &scratch_)) return false;
  if (!record->ParseFromString(scratch_)) CorruptRecord(key);
  return true;
}

template <typename Record>
void Transaction::PutRecord(std::string key, const Record& record) {
  Put(std::move(key), record.SerializeAsString());
}

}  // namespace openefs::metadata
