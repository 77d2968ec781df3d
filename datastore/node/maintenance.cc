#include "datastore/node/maintenance.h"

#include <utility>

namespace openefs::datastore {
namespace {

// A tenth of a disk that does 500 MiB/s: clients keep the rest, and a full disk's dead half is
// still given back within hours.
constexpr uint64_t kCompactionBytesPerSecond = 50u << 20;
constexpr int64_t kCompactionPauseMs = 1000;

constexpr int64_t kScrubStartMs = 60 * 1000;       // a process that starts has better things to do
constexpr int64_t kScrubPauseMs = 60 * 60 * 1000;  // after each pass, and after an error

}  // namespace

Maintenance::Maintenance(Compactor* compactor, Scrubber* scrubber, std::function<void()> show)
    : compactor_(compactor),
      scrubber_(scrubber),
      show_(std::move(show)),
      compaction_pace_(kCompactionBytesPerSecond),
      scrub_pace_(scrubber->WantedRate()) {
  compaction_.StartEvery("data-compact", kCompactionPauseMs, [this] { Compact(); });
  scrubbing_.Start("data-scrub", kScrubStartMs, [this] { return Scrub(); });
}

Maintenance::~Maintenance() {
  compaction_pace_.Stop();
  scrub_pace_.Stop();
}

void Maintenance::Compact() {
  while (true) {
    show_();  // a full disk can keep this loop busy for hours
    const absl::StatusOr<bool> worked = compactor_->Step(&compaction_pace_);
    if (!worked.ok() || !*worked) break;  // an error is logged where it happens; try again later
  }
}

int64_t Maintenance::Scrub() {
  scrub_pace_.SetRate(scrubber_->WantedRate());
  // ABORTED: stopping. Index errors show at every other call too.
  const absl::StatusOr<bool> ended = scrubber_->Step(&scrub_pace_);
  return ended.ok() && !*ended ? 0 : kScrubPauseMs;
}

}  // namespace openefs::datastore
