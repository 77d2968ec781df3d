#include "datastore/node/scrubber.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "common/clock.h"
#include "common/files.h"
#include "common/log.h"
#include "datastore/node/coding.h"

namespace openefs::datastore {
namespace {
// Records looked up at a time.
constexpr size_t kPage = 256;
constexpr size_t kProgressBytes = 32;
}  // namespace

uint64_t ScrubRate(uint64_t live_bytes, uint64_t disk_bytes_per_second) {
  constexpr uint64_t kLeastRate = 8u << 20;
  constexpr uint64_t kPassSeconds = 23 * 60 * 60;  // an hour's pause follows
  return std::max(kLeastRate, std::min(live_bytes / kPassSeconds, disk_bytes_per_second / 4));
}

uint64_t Scrubber::WantedRate() const {
  return ScrubRate(segments_->Totals().live_bytes,
                   read_bytes_ * 1'000'000 / (read_ns_ / 1'000 + 1));
}

Scrubber::Scrubber(std::string path, const Index* index, const SegmentSet* segments,
                   const FragmentReader* reader, NodeMetrics* metrics)
    : path_(std::move(path)),
      index_(index),
      segments_(segments),
      reader_(reader),
      metrics_(metrics) {
  Load();
}

absl::StatusOr<bool> Scrubber::Step(SleepingPacer* pace) {
  if (progress_.last == 0) progress_ = {0, segments_->Last(), 0, progress_.last_pass_ms};
  const int64_t started_ms = SystemClock::Get()->MonotonicMs();
  const std::optional<uint64_t> next = segments_->Next(progress_.done);
  const bool any = next.has_value() && *next <= progress_.last;
  if (any) {
    const absl::Status checked = CheckSegment(*next, pace);
    if (!checked.ok()) return checked;
    progress_.done = *next;
    progress_.spent_ms += static_cast<uint64_t>(SystemClock::Get()->MonotonicMs() - started_ms);
  }
  const bool ended = !any || *next == progress_.last;
  if (ended) progress_ = {0, 0, 0, progress_.spent_ms};
  Save();
  return ended;
}

absl::Status Scrubber::CheckSegment(uint64_t segment, SleepingPacer* pace) {
  read_bytes_ = read_ns_ = 0;
  uint64_t offset = 0;
  while (true) {
    absl::StatusOr<std::vector<StoredRecord>> page = index_->StoredIn(segment, offset, kPage);
    if (!page.ok()) return page.status();
    if (page->empty()) return absl::OkStatus();
    for (const StoredRecord& record : *page) {
      if (!pace->Spend(record.Bytes())) return absl::AbortedError("stopping");
      if (record.type != RecordType::kPut) continue;
      metrics_->scrubbed_bytes.Add(record.length);
      const int64_t began_ns = SystemClock::Get()->MonotonicNs();
      const absl::StatusOr<FragmentReader::Raw> raw = reader_->ReadRaw(record.id, record.at);
      read_ns_ += static_cast<uint64_t>(SystemClock::Get()->MonotonicNs() - began_ns);
      read_bytes_ += record.Bytes();
      if (raw.ok() || absl::IsNotFound(raw.status()) || absl::IsDataLoss(raw.status())) continue;
      Log(LogLevel::kError, "datastore.scrub_read_failed",
          {{"segment", segment}, {"error", raw.status().ToString()}});
    }
    offset = page->back().at.offset + kRecordAlign;
  }
}

// What is lost or damaged only makes it begin anew.
void Scrubber::Load() {
  const absl::StatusOr<std::string> saved = ReadSmallFile(path_, kProgressBytes);
  if (!saved.ok() || saved->size() != kProgressBytes) return;
  progress_ = {LoadLittle<uint64_t>(*saved, 0), LoadLittle<uint64_t>(*saved, 8),
               LoadLittle<uint64_t>(*saved, 16), LoadLittle<uint64_t>(*saved, 24)};
  metrics_->scrub_pass_seconds.Set(static_cast<int64_t>(progress_.last_pass_ms / 1000));
}

void Scrubber::Save() {
  std::string bytes;
  for (const uint64_t value :
       {progress_.done, progress_.last, progress_.spent_ms, progress_.last_pass_ms}) {
    AppendLittle(&bytes, value);
  }
  metrics_->scrub_pass_seconds.Set(static_cast<int64_t>(progress_.last_pass_ms / 1000));
  const absl::Status saved = WriteFileDurably(path_, bytes);
  if (saved.ok()) return;
  Log(LogLevel::kWarning, "datastore.scrub_progress_not_saved", {{"error", saved.ToString()}});
}

}  // namespace openefs::datastore
