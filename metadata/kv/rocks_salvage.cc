#include "metadata/kv/rocks_salvage.h"

#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/utilities/debug.h>

#include <algorithm>
#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/files.h"
#include "common/return_if_error.h"
#include "common/rocks_read_options.h"
#include "metadata/kv/encrypted_files.h"
#include "metadata/kv/flushed_sequence.h"
#include "metadata/kv/rocks_store.h"

namespace openefs::metadata {
namespace {

// The end of a damaged range is found to so many bytes of its key.
constexpr size_t kSearchedKeyBytes = 48;
constexpr size_t kSalvagedBatchBytes = size_t{4} << 20;

// The mean of two big-endian numbers of kSearchedKeyBytes.
std::string KeyBetween(const std::string& low, const std::string& high) {
  std::string middle(kSearchedKeyBytes, '\0');
  unsigned carry = 0;
  for (size_t i = kSearchedKeyBytes; i-- > 0;) {
    const unsigned sum = static_cast<uint8_t>(low[i]) + static_cast<uint8_t>(high[i]) + carry;
    middle[i] = static_cast<char>(sum);
    carry = sum >> 8;
  }
  for (char& byte : middle) {
    const unsigned both = carry << 8 | static_cast<uint8_t>(byte);
    byte = static_cast<char>(both >> 1);
    carry = both & 1;
  }
  return middle;
}

class RowSalvage {
 public:
  RowSalvage(rocksdb::DB* db, KvEngine* target) : db_(*db), target_(*target) {
    options_.fill_cache = false;
    options_.total_order_seek = true;
  }

  absl::StatusOr<LostRows> Run() {
    for (std::string from;;) {
      const auto row = Seek(from);
      for (; row->Valid(); row->Next()) {
        from = row->key().ToString() + '\0';
        OPENEFS_RETURN_IF_ERROR(Keep(*row));
      }
      if (row->status().ok()) break;
      if (std::string key = KeyOfLostValue(*row, from); !key.empty()) {
        from = key + '\0';
        lost_.values.push_back(std::move(key));
        continue;
      }
      lost_.ranges.push_back({from, EndOfDamage(from)});
      if (lost_.ranges.back().end <= from) return absl::DataLossError(row->status().ToString());
      from = lost_.ranges.back().end;
    }
    OPENEFS_RETURN_IF_ERROR(target_.Write(batch_));
    return std::move(lost_);
  }

 private:
  std::unique_ptr<rocksdb::Iterator> Seek(const std::string& key) const {
    std::unique_ptr<rocksdb::Iterator> row(db_.NewIterator(options_));
    row->Seek(key);
    return row;
  }

  absl::Status Keep(const rocksdb::Iterator& row) {
    batch_.emplace_back(row.key().ToString(), row.value().ToString());
    batch_bytes_ += row.key().size() + row.value().size();
    if (batch_bytes_ < kSalvagedBatchBytes) return absl::OkStatus();
    batch_bytes_ = 0;
    return target_.Write(std::exchange(batch_, {}));
  }

  static bool IsOfBlobFile(const rocksdb::Status& status) {
    const std::string text = absl::AsciiStrToLower(status.ToString());
    return absl::StrContains(text, "blob") && !absl::StrContains(text, ".sst");
  }

  // An iterator that fails at a value in a blob file does not tell the key. It is the first one
  // from `from` on that is not deleted. Empty: the damage is in a table.
  std::string KeyOfLostValue(const rocksdb::Iterator& failed, std::string from) const {
    constexpr size_t kVersionsAtOnce = 256;
    if (!IsOfBlobFile(failed.status())) return "";
    std::vector<rocksdb::KeyVersion> versions;
    std::string value;
    while (rocksdb::GetAllKeyVersions(&db_, from, "", kVersionsAtOnce, &versions).ok() &&
           !versions.empty()) {
      for (const rocksdb::KeyVersion& version : versions) {
        const rocksdb::Status read = db_.Get(options_, version.user_key, &value);
        if (!read.IsNotFound()) return IsOfBlobFile(read) ? version.user_key : "";
      }
      from = versions.back().user_key + '\0';
    }
    return "";
  }

  bool IsPastDamage(const std::string& key) const {
    const auto row = Seek(key);
    return row->status().ok() || !KeyOfLostValue(*row, key).empty();
  }

  // Ever larger steps find a key behind the damage that begins at `from`, and bisection its end.
  std::string EndOfDamage(const std::string& from) const {
    std::string low = from;
    low.resize(kSearchedKeyBytes, '\0');
    std::string high = low;
    for (size_t kept = kSearchedKeyBytes; kept-- > 0;) {
      high[kept] = '\xff';
      if (high > from && IsPastDamage(high)) break;
    }
    for (std::string middle = KeyBetween(low, high); middle != low;
         middle = KeyBetween(low, high)) {
      (middle > from && IsPastDamage(middle) ? high : low) = middle;
    }
    return high;
  }

  rocksdb::DB& db_;
  KvEngine& target_;
  rocksdb::ReadOptions options_ = RocksReadOptions();
  KvWrites batch_;
  size_t batch_bytes_ = 0;
  LostRows lost_;
};

// CURRENT may be the file that is damaged. A later MANIFEST is that of an open that was
// interrupted.
rocksdb::Status NameManifest(rocksdb::Env* env, const std::string& directory) {
  std::string oldest;
  std::error_code error;
  for (const auto& file : std::filesystem::directory_iterator(directory, error)) {
    const std::string name = file.path().filename();
    if (name.starts_with("MANIFEST-") && (oldest.empty() || name < oldest)) oldest = name;
  }
  std::string named;
  const std::string current = directory + "/CURRENT";
  if (rocksdb::ReadFileToString(env, current, &named).ok() && named.ends_with('\n') &&
      env->FileExists(absl::StrCat(directory, "/", named.substr(0, named.size() - 1))).ok())
    return rocksdb::Status::OK();
  return rocksdb::WriteStringToFile(env, oldest + "\n", current);
}

}  // namespace

absl::StatusOr<LostRows> CopyReadableRows(const std::string& store, const std::string& scratch,
                                          const NodeKeyPtr& node_key, KvEngine* target) {
  OPENEFS_RETURN_IF_ERROR(
      CloneDirectory(store, scratch, [](std::string_view name) { return name != "CURRENT"; }));
  const std::unique_ptr<rocksdb::Env> encrypted =
      node_key == nullptr ? nullptr : MakeEncryptedEnv(node_key);
  rocksdb::Options options = RocksStoreOptions(encrypted.get());
  options.create_if_missing = false;
  options.listeners.clear();
  // A table that cannot be opened then fails only the reads that need it.
  options.paranoid_checks = false;
  options.skip_stats_update_on_db_open = true;
  rocksdb::DB* raw = nullptr;
  rocksdb::Status status = NameManifest(options.env, scratch);
  if (status.ok()) status = rocksdb::DB::OpenForReadOnly(options, scratch, &raw);
  const std::unique_ptr<rocksdb::DB> db(raw);
  if (!status.ok())
    return absl::DataLossError(absl::StrCat(store, " cannot be opened: ", status.ToString()));
  OPENEFS_RETURN_IF_ERROR(CheckFlushedSequence(store, db->GetLatestSequenceNumber()));
  return RowSalvage(db.get(), target).Run();
}

}  // namespace openefs::metadata
