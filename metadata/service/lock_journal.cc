#include "metadata/service/lock_journal.h"

#include "common/random.h"
#include "metadata/contract/big_endian.h"
#include "metadata/schema/keys.h"

namespace openefs::metadata {

void LockJournal::Stage(const Changes& changes) {
  for (const ChangedRow& row : changes) {
    if (TagOf(row.first) != KeyTag::kLockRange) continue;
    KeyReader key(row.first);
    const FileSystemId fs_id = key.U64();
    (void)key.U8();  // the tag
    const uint64_t file = key.U64();
    staged_.emplace_back(fs_id, Change{file, key.U64()});
  }
}

void LockJournal::Publish() {
  MutexLock lock(mu_);
  for (const auto& [fs_id, change] : std::exchange(staged_, {})) {
    const auto found = journals_.find(fs_id);
    if (found == journals_.end()) continue;
    Journal& journal = found->second;
    if (journal.changes.size() == kMaxChanges) journal.changes.pop_front();
    journal.changes.push_back(change);
    ++journal.cursor;
  }
}

void LockJournal::Watch(FileSystemId fs_id, int64_t now_ms) {
  MutexLock lock(mu_);
  const auto [found, is_new] = journals_.try_emplace(fs_id);
  // A cursor stays far from 0, which stands for none.
  if (is_new) found->second.cursor = (SystemRandom::Get()->Next64() >> 2) + (uint64_t{1} << 62);
  found->second.watched_ms = now_ms;
}

bool LockJournal::HasNews(FileSystemId fs_id, uint64_t cursor) const {
  MutexLock lock(mu_);
  const auto found = journals_.find(fs_id);
  return found == journals_.end() || found->second.cursor != cursor;
}

pb::LockChangesResult LockJournal::Since(FileSystemId fs_id, uint64_t cursor) const {
  pb::LockChangesResult result;
  MutexLock lock(mu_);
  const auto found = journals_.find(fs_id);
  result.set_unknown(true);
  if (found == journals_.end()) return result;
  const Journal& journal = found->second;
  result.set_cursor(journal.cursor);
  const uint64_t missed = journal.cursor - cursor;
  if (missed > journal.changes.size()) return result;
  result.set_unknown(false);
  for (size_t i = journal.changes.size() - missed; i < journal.changes.size(); ++i) {
    pb::LockChangesResult::Change* const change = result.add_changes();
    change->set_file(journal.changes[i].file);
    change->set_offset(journal.changes[i].offset);
  }
  return result;
}

void LockJournal::ForgetUnwatched(int64_t now_ms) {
  MutexLock lock(mu_);
  std::erase_if(journals_,
                [now_ms](const auto& each) { return now_ms - each.second.watched_ms > kKeepMs; });
}

void LockJournal::Clear() {
  MutexLock lock(mu_);
  journals_.clear();
}

}  // namespace openefs::metadata
