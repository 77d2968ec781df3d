#include "control/file_systems/audit/file_events.h"

#include <algorithm>
#include <deque>
#include <set>
#include <string_view>
#include <utility>

#include "common/return_if_error.h"
#include "common/shards.h"
#include "control/core/records/system_client.h"
#include "control/file_systems/audit/audited_paths.h"
#include "metadata/client/routing.h"

namespace openefs::control {
namespace {

constexpr int kFileEventBatchesPerSearch = 20;  // keeps a worker of the API for about a second
constexpr uint32_t kFileEventsPerBatch = 1'000;
// Every shard is read before the first event is known, and most of that is not needed.
constexpr uint32_t kFirstEventsOfShard = 32;

// Merges the logs of all shards, newest first.
class MergedFileEvents {
 public:
  MergedFileEvents(metadata::MetadataClient* client, FileSystemId fs, const FileEventQuery& query)
      : client_(client),
        fs_(fs),
        oldest_ns_(query.oldest_ns),
        shards_(ShardCount(fs), Shard{.events = {}, .next_ns = query.newest_ns}) {}

  // Reads the shards whose events are used up, and returns events until that is needed again.
  absl::StatusOr<std::vector<pb::FileAuditEvent>> NextBatch() {
    OPENEFS_RETURN_IF_ERROR(Refill());
    std::vector<pb::FileAuditEvent> batch;
    while (batch.size() < kFileEventsPerBatch) {
      Shard& newest = *std::ranges::max_element(shards_, {}, NewestTimeOf);
      if (newest.events.empty()) break;
      batch.push_back(std::move(newest.events.front()));
      newest.events.pop_front();
      if (NeedsRefill(newest)) break;
    }
    return batch;
  }

  bool AtEnd() const {
    return std::ranges::all_of(
        shards_, [](const Shard& shard) { return shard.events.empty() && !shard.next_ns; });
  }
  const FileAuditTotals& totals() const { return totals_; }

 private:
  struct Shard {
    std::deque<pb::FileAuditEvent> events;
    std::optional<uint64_t> next_ns;  // unset: it has been read to its end
  };

  static uint64_t NewestTimeOf(const Shard& shard) {
    return shard.events.empty() ? 0 : shard.events.front().time_ns();
  }
  static bool NeedsRefill(const Shard& shard) { return shard.events.empty() && shard.next_ns; }

  absl::Status Refill() {
    const bool is_first = std::exchange(is_new_, false);
    std::vector<uint32_t> asked;
    std::vector<pb::SegmentRequest> segments;
    for (uint32_t number = 0; number < shards_.size(); ++number) {
      if (!NeedsRefill(shards_[number])) continue;
      asked.push_back(number);
      metadata::RouteToFileSystem(ShardId(fs_, number), &segments.emplace_back());
      pb::ReadFileAudit& read = *segments.back().add_operations()->mutable_read_file_audit();
      read.set_newest_ns(shards_[number].next_ns.value_or(0));
      read.set_oldest_ns(oldest_ns_);
      read.set_limit(is_first && IsSharded(fs_) ? kFirstEventsOfShard : kFileEventsPerBatch);
    }
    auto results = ExecuteEach(*client_, std::move(segments), {.timeout_ms = kFileAuditPatienceMs});
    for (size_t i = 0; i < results.size(); ++i) {
      if (!results[i].ok()) return metadata::NotFoundIfMissingFile(results[i].status());
      pb::FileAuditResult& page = *results[i]->mutable_file_audit();
      if (is_first) Count(page);
      Shard& shard = shards_[asked[i]];
      for (auto& event : *page.mutable_events()) shard.events.push_back(std::move(event));
      shard.next_ns.reset();
      if (!page.end() && !shard.events.empty()) shard.next_ns = shard.events.back().time_ns() - 1;
    }
    return absl::OkStatus();
  }

  void Count(const pb::FileAuditResult& page) {
    totals_.bytes += page.head().bytes();
    totals_.dropped += page.head().dropped();
    totals_.last_dropped_ns = std::max(totals_.last_dropped_ns, page.head().last_dropped_ns());
    if (page.head().first() > 0)
      totals_.overwritten_before_ns = std::max(totals_.overwritten_before_ns, page.oldest_ns());
  }

  metadata::MetadataClient* client_;
  FileSystemId fs_;
  uint64_t oldest_ns_;
  std::vector<Shard> shards_;
  bool is_new_ = true;
  FileAuditTotals totals_;
};

bool MatchesBesidesPath(const FileEventQuery& query, const pb::FileAuditEvent& event) {
  const pb::FileAuditClient& client = event.client();
  const bool is_of_user = !query.uid || event.uid() == *query.uid ||
                          (client.has_claimed_uid() && client.claimed_uid() == *query.uid);
  return is_of_user && query.kind.value_or(event.kind()) == event.kind() &&
         query.inode.value_or(event.inode()) == event.inode() &&
         (query.address.empty() || query.address == client.address());
}

bool IsAtOrBelow(std::string_view path, std::string_view top) {
  return path.starts_with(top) && (path.size() == top.size() || path[top.size()] == '/');
}

// A path whose beginning is unknown may be any that ends the same way.
bool ConcernsPath(const FileEvent& event, std::string_view path, std::string_view wanted) {
  if (path.empty()) return false;
  if (path.starts_with(kUnknownAncestors)) {
    path.remove_prefix(std::string_view(kUnknownAncestors).size());
    return !path.empty() && wanted.ends_with(path);
  }
  return IsAtOrBelow(path, wanted) ||
         (event.record.kind() == pb::FileAuditEvent::RENAME && IsAtOrBelow(wanted, path));
}

std::set<InodeId> BasesOfPaths(const std::vector<pb::FileAuditEvent>& events) {
  std::set<InodeId> bases;
  for (const pb::FileAuditEvent& event : events)
    bases.insert({event.path().base(), event.new_path().base()});
  return bases;
}

FileEvent WithCompletePaths(pb::FileAuditEvent record, const AuditedPaths& paths) {
  FileEvent event;
  if (record.has_path()) event.path = paths.Complete(record.path());
  if (record.has_new_path()) event.new_path = paths.Complete(record.new_path());
  event.record = std::move(record);
  return event;
}

}  // namespace

absl::StatusOr<FileEventPage> SearchFileEvents(metadata::MetadataClient& client, FileSystemId fs,
                                               const FileEventQuery& query) {
  MergedFileEvents log(&client, fs, query);
  AuditedPaths paths(&client, fs);
  FileEventPage page;
  for (int i = 0; i < kFileEventBatchesPerSearch && !log.AtEnd(); ++i) {
    auto batch = log.NextBatch();
    if (!batch.ok()) return batch.status();
    page.totals = log.totals();
    if (batch->empty()) break;
    page.next_ns = batch->back().time_ns() - 1;
    std::erase_if(*batch, [&](const auto& event) { return !MatchesBesidesPath(query, event); });
    OPENEFS_RETURN_IF_ERROR(paths.Locate(BasesOfPaths(*batch)));
    for (pb::FileAuditEvent& record : *batch) {
      FileEvent event = WithCompletePaths(std::move(record), paths);
      if (!query.path.empty() && !ConcernsPath(event, event.path, query.path) &&
          !ConcernsPath(event, event.new_path, query.path))
        continue;
      if (page.events.size() == query.limit) {
        page.next_ns = event.record.time_ns();
        return page;
      }
      page.events.push_back(std::move(event));
    }
  }
  if (log.AtEnd()) page.next_ns.reset();
  return page;
}

}  // namespace openefs::control
