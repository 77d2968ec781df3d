#include "metadata/client/record_watcher.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/status/status.h"
#include "common/clock.h"

namespace openefs::metadata {
namespace {

// Short, because it counts as silence (IsSilentFor) when an outage follows.
constexpr uint32_t kRecordsWaitMs = 1'500;

// In one call. Records have up to 64 KiB, and all of them are in one reply.
constexpr size_t kRecordsPerRead = 64;
constexpr uint32_t kRecordsPerPage = 1'000;  // pages end by bytes, too

// So many changes in one answer mean that there may be more.
constexpr size_t kManyChanges = 500;

}  // namespace

RecordWatcher::RecordWatcher(MetadataClient* client, std::vector<std::string> prefixes,
                             std::function<void(const std::vector<Record>&)> on_answer,
                             const Clock* clock)
    : prefixes_(std::move(prefixes)),
      on_answer_(std::move(on_answer)),
      clock_(clock),
      client_(client),
      store_(client_, signal_),
      thread_([this] { Loop(); }) {}

RecordWatcher::~RecordWatcher() { Join(); }

void RecordWatcher::Join() {
  Stop();
  if (thread_.joinable()) thread_.join();
}

void RecordWatcher::Stop() { signal_->Stop(); }

Record RecordWatcher::Find(const std::string& key) const {
  MutexLock lock(mu_);
  const auto found = records_.find(key);
  return found == records_.end() ? Record{key, 0, ""} : found->second;
}

bool RecordWatcher::IsSilentFor(int64_t ms) const { return clock_->MonotonicMs() - heard_ms_ > ms; }

void RecordWatcher::Loop() {
  while (!signal_->Stopped()) {
    const absl::StatusOr<bool> more = Follow();
    if (!more.ok() || !*more) signal_->Sleep(kPollMs);  // the pause gathers changes
  }
}

// Null: a refresh cannot wait for the poll that the leader holds.
absl::StatusOr<std::unique_ptr<pb::SegmentResponse>> RecordWatcher::Poll() {
  using Reply = absl::StatusOr<std::unique_ptr<pb::SegmentResponse>>;
  if (wants_refresh_.exchange(false)) poll_index_ = 0;
  const bool is_held = poll_index_ != 0;
  auto request = std::make_unique<pb::SegmentRequest>();
  request->set_group(kSystemGroup);
  request->add_operations()->mutable_list_record_changes()->set_since(revision_);
  request->set_wait_ms(kRecordsWaitMs);
  request->set_poll_index(std::exchange(poll_index_, 0));
  const auto inbox = std::make_shared<Inbox<Reply>>(signal_);
  client_->Execute(std::move(request), [inbox](Reply reply) { inbox->Put(std::move(reply)); });
  for (int64_t waited_ms = 0; !signal_->Stopped(); waited_ms += kPollMs) {
    if (is_held && wants_refresh_) return std::unique_ptr<pb::SegmentResponse>();
    if (is_held && waited_ms <= kRecordsWaitMs) on_answer_({});
    if (std::optional<Reply> reply = inbox->Take(kPollMs)) return *std::move(reply);
  }
  return absl::CancelledError("stopping");
}

// True: there may be more changes.
absl::StatusOr<bool> RecordWatcher::Follow() {
  const int64_t asked_ms = clock_->MonotonicMs();
  const auto reply = Poll();
  if (!reply.ok()) return reply.status();
  if (*reply == nullptr) return true;
  if ((*reply)->results_size() != 1) return absl::InternalError("no result came back");
  const pb::OperationResult& result = (*reply)->results(0);
  if (result.error() != pb::FS_OK) return absl::InternalError(pb::FsError_Name(result.error()));
  const int64_t read_ms = std::min(asked_ms + (*reply)->waited_ms(), clock_->MonotonicMs());
  const pb::RecordChangesResult& changes = result.record_changes();
  const std::vector<std::string> keys(changes.keys().begin(), changes.keys().end());
  // What changes while it is read is read once more the next time.
  absl::StatusOr<std::vector<Record>> news = changes.unknown() ? ReadAll() : Reread(keys);
  if (!news.ok()) return news.status();
  if (signal_->Stopped()) return absl::CancelledError("stopped while reading");
  if (changes.unknown()) AddGone(&*news);
  Keep(*news);
  revision_ = changes.revision();
  on_answer_(*news);
  complete_ = true;
  if (keys.size() >= kManyChanges) return true;
  heard_ms_ = read_ms;
  poll_index_ = (*reply)->poll_index();
  return false;
}

absl::StatusOr<std::vector<Record>> RecordWatcher::ReadAll() {
  std::vector<Record> all;
  for (const std::string& prefix : prefixes_) {
    std::string after;
    for (bool end = false; !end && !signal_->Stopped();) {
      absl::StatusOr<RecordStore::Page> page = store_.List(prefix, after, kRecordsPerPage);
      if (!page.ok()) return page.status();
      end = page->end || page->records.empty();
      if (!end) after = page->records.back().key;
      std::move(page->records.begin(), page->records.end(), std::back_inserter(all));
    }
  }
  return all;
}

absl::StatusOr<std::vector<Record>> RecordWatcher::Reread(const std::vector<std::string>& keys) {
  std::set<std::string> followed;  // a key may have been named twice
  std::copy_if(keys.begin(), keys.end(), std::inserter(followed, followed.end()),
               [this](const std::string& key) {
                 return std::any_of(
                     prefixes_.begin(), prefixes_.end(),
                     [&key](const std::string& prefix) { return key.starts_with(prefix); });
               });
  std::vector<Record> records;
  for (auto next = followed.begin(); next != followed.end() && !signal_->Stopped();) {
    std::vector<std::string> some;
    while (next != followed.end() && some.size() < kRecordsPerRead) some.push_back(*next++);
    absl::StatusOr<std::vector<Record>> read = store_.Read(some);
    if (!read.ok()) return read.status();
    std::move(read->begin(), read->end(), std::back_inserter(records));
  }
  return records;
}

// Records that are known and not among `all`.
void RecordWatcher::AddGone(std::vector<Record>* all) const {
  std::set<std::string> there;
  for (const Record& record : *all) there.insert(record.key);
  MutexLock lock(mu_);
  for (const auto& [key, record] : records_) {
    if (!there.contains(key)) all->push_back({key, 0, ""});
  }
}

void RecordWatcher::Keep(const std::vector<Record>& records) {
  MutexLock lock(mu_);
  for (const Record& record : records) {
    if (record.revision == 0) {
      records_.erase(record.key);
    } else {
      records_[record.key] = record;
    }
  }
}

}  // namespace openefs::metadata
