#include "metadata/client/shards/spread_directories.h"

#include <algorithm>
#include <atomic>

#include "common/crc32c.h"
#include "common/shards.h"
#include "metadata/client/shards/journey.h"
#include "metadata/client/shards/shard_client.h"
#include "metadata/contract/part_refs.h"

namespace openefs::metadata {
namespace {

// A shortcut takes four bytes for each old name and some eighty for each slot: 200 KiB as a rule,
// and 9 MiB at most. All shortcuts of the process together keep no more than four of the largest.
constexpr size_t kMostDirectories = 64;
constexpr size_t kMostOldNames = 1 << 20;
constexpr size_t kMostSlots = 1 << 16;
constexpr size_t kMostOldNamesOfAll = 4 * kMostOldNames;
constexpr size_t kMostSlotsOfAll = 4 * kMostSlots;
constexpr uint32_t kNamesInPage = 4'096;

std::atomic<size_t> old_names_of_all{0};
std::atomic<size_t> slots_of_all{0};

// OUT_OF_RANGE: there are too many.
Task<absl::StatusOr<std::vector<uint32_t>>> ListOldNames(ShardClient& client,
                                                         pb::FileRef directory) {
  std::vector<uint32_t> names;
  pb::SegmentRequest list = SegmentAt(directory, {});
  pb::ReadDir& next = *list.mutable_operations(0)->mutable_read_dir();
  next.set_max_entries(kNamesInPage);
  next.set_max_bytes(UINT32_MAX);
  while (names.size() <= kMostOldNames) {
    const ShardClient::Response response = co_await RunJourney(client, list);
    if (!response.ok()) co_return response.status();
    const pb::ReadDirResult& page = (*response)->results(0).read_dir();
    for (const auto& entry : page.entries()) names.push_back(Crc32c(entry.name()));
    if (page.next_part() != 0) co_return names;
    if (page.entries().empty()) co_return absl::NotFoundError("the directory is gone");
    next.set_cookie(page.entries().rbegin()->cookie());
  }
  co_return absl::OutOfRangeError("the directory had too many entries when it was striped");
}

void KeepLater(const pb::Timestamp& time, pb::Timestamp* latest) {
  if (std::pair(time.seconds(), time.nanoseconds()) >
      std::pair(latest->seconds(), latest->nanoseconds()))
    *latest = time;
}

void Add(const pb::Attributes& part, pb::Attributes* sum) {
  if (sum->type() == pb::FILE_TYPE_NONE) return sum->CopyFrom(part);
  sum->set_nlink(sum->nlink() + part.nlink() - 2);  // its subdirectories
  sum->set_size(sum->size() + part.size());
  sum->set_space_used(sum->space_used() + part.space_used());
  sum->set_change(sum->change() + part.change());
  KeepLater(part.mtime(), sum->mutable_mtime());
  KeepLater(part.ctime(), sum->mutable_ctime());
}

// Parts that are gone were empty: the directory has just been removed.
Task<absl::StatusOr<pb::Attributes>> SumParts(ShardClient& client, pb::FileRef directory,
                                              uint64_t host) {
  pb::Operation get;
  get.mutable_get_attr();
  std::vector<pb::SegmentRequest> questions;
  for (uint32_t shard = 0; shard < ShardCount(directory.fs_id()); ++shard)
    questions.emplace_back(SegmentAt(PartRef(directory, shard), get)).set_host(host);
  const auto results = co_await client.ExecuteAll(std::move(questions));
  if (!results.ok()) co_return results.status();
  pb::Attributes sum;
  for (const pb::OperationResult& part : *results) {
    if (part.error() == pb::FS_OK) Add(part.attributes(), &sum);
  }
  co_return sum;
}

}  // namespace

Shortcut::Shortcut(std::vector<uint32_t> old_names, uint64_t epoch)
    : old_names_(std::move(old_names)), epoch_(epoch) {
  old_names_of_all += old_names_.size();
}

Shortcut::~Shortcut() {
  old_names_of_all -= old_names_.size();
  slots_of_all -= passed_.size();
}

bool Shortcut::Allows(const std::string& name, const pb::SlotRef* slot) const {
  if (std::ranges::binary_search(old_names_, Crc32c(name))) return false;
  if (slot == nullptr) return true;
  MutexLock lock(mu_);
  const auto passed = passed_.find(std::pair(slot->session_id(), slot->slot()));
  return passed != passed_.end() && static_cast<int32_t>(slot->sequence_id() - passed->second) > 0;
}

void Shortcut::Permit(const pb::SlotRef& slot) {
  MutexLock lock(mu_);
  const bool has_fair_share = passed_.size() >= kMostSlotsOfAll / kMostDirectories;
  if (passed_.size() == kMostSlots || (has_fair_share && slots_of_all >= kMostSlotsOfAll)) {
    slots_of_all -= std::exchange(passed_, {}).size();
  }
  const auto key = std::pair(slot.session_id(), slot.slot());
  if (passed_.insert_or_assign(key, slot.sequence_id()).second) ++slots_of_all;
}

void SpreadDirectories::Spread(const pb::FileRef& directory) {
  pb::Operation spread;
  spread.mutable_spread_directory();
  client_.Execute(SegmentAt(directory, std::move(spread)), [](const auto&) {});
}

std::shared_ptr<Shortcut> SpreadDirectories::Find(const pb::FileRef& directory) const {
  MutexLock lock(mu_);
  const auto known = known_.find(KeyOf(directory));
  return known == known_.end() ? nullptr : known->second.shortcut;
}

void SpreadDirectories::NoteDetour(const pb::FileRef& directory, uint64_t epoch) {
  if (CountDetour(KeyOf(directory))) Learn(directory, epoch);
}

void SpreadDirectories::Forget(const pb::FileRef& directory) {
  MutexLock lock(mu_);
  known_.erase(KeyOf(directory));
}

// True: it is time for a shortcut.
bool SpreadDirectories::CountDetour(const Key& key) {
  MutexLock lock(mu_);
  if (known_.size() == kMostDirectories && !known_.contains(key)) known_.clear();
  return ++known_[key].detours == detours_to_learn_;
}

Background SpreadDirectories::Learn(pb::FileRef directory, uint64_t epoch) {
  const auto alive = client_.shared_from_this();
  auto old_names = co_await ListOldNames(client_, directory);
  Keep(KeyOf(directory), epoch, std::move(old_names));
}

void SpreadDirectories::Keep(const Key& key, uint64_t epoch,
                             absl::StatusOr<std::vector<uint32_t>> old_names) {
  if (old_names.ok()) std::ranges::sort(*old_names);
  MutexLock lock(mu_);
  const auto known = known_.find(key);
  if (known == known_.end() || absl::IsOutOfRange(old_names.status())) return;
  if (!old_names.ok()) return (void)known_.erase(known);  // further detours try it again
  if (old_names_of_all + old_names->size() > kMostOldNamesOfAll) {
    std::erase_if(known_, [&key](const auto& other) { return other.first != key; });
  }
  known->second.shortcut = std::make_shared<Shortcut>(*std::move(old_names), epoch);
}

Task<absl::Status> SpreadDirectories::AddParts(uint64_t client, pb::Attributes* attributes) {
  Awaited<Sum> answer;
  if (Enqueue(KeyOf(attributes->file()), {client, answer.Callback()}))
    SumForWaiters(attributes->file());
  const Sum sum = co_await answer;
  if (sum.ok() && sum->type() == pb::DIRECTORY) Add(*sum, attributes);
  co_return sum.status();
}

// True: nobody is asking the parts yet.
bool SpreadDirectories::Enqueue(const Key& key, Waiter waiter) {
  MutexLock lock(mu_);
  const auto [waiting, is_first] = waiters_.try_emplace(key);
  waiting->second.push_back(std::move(waiter));
  return is_first;
}

SpreadDirectories::Waiters SpreadDirectories::TakeWaiters(const Key& key) {
  MutexLock lock(mu_);
  Waiters waiting = std::exchange(waiters_[key], {});
  if (waiting.empty()) waiters_.erase(key);
  return waiting;
}

Background SpreadDirectories::SumForWaiters(pb::FileRef directory) {
  const auto alive = client_.shared_from_this();
  for (Waiters waiting; !(waiting = TakeWaiters(KeyOf(directory))).empty();) {
    const Sum sum = co_await SumParts(client_, directory, waiting.front().client);
    for (Waiter& waiter : waiting) waiter.done(sum);
  }
}

}  // namespace openefs::metadata
