// Reads everything a data node holds, slowly, and checks it, so that corruption is found while the
// other fragments of a blob are still there to repair it.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/pacer.h"
#include "datastore/node/fragment_reader.h"
#include "datastore/node/index.h"
#include "datastore/node/node_metrics.h"
#include "datastore/node/segment_set.h"

namespace openefs::datastore {

// Bytes a second that check `live_bytes` in a day. Never less than 8 MiB, and above that no more
// than a quarter of the rate at which the disk reads: a slow or busy disk takes longer.
uint64_t ScrubRate(uint64_t live_bytes, uint64_t disk_bytes_per_second);

// One thread.
class Scrubber {
 public:
  // Keeps in the file `path` how far it is: a pass takes longer than a process runs.
  Scrubber(std::string path, const Index* index, const SegmentSet* segments,
           const FragmentReader* reader, NodeMetrics* metrics);

  // Checks the next segment. True: with it ended a pass, over all segments there were at its
  // beginning. Corrupt and unreadable fragments are reported by the reader. Stops early, with
  // ABORTED, when `pace` is told to stop.
  absl::StatusOr<bool> Step(SleepingPacer* pace);

  // The ScrubRate for the next segment, by how fast the last one was read.
  uint64_t WantedRate() const;

 private:
  struct Progress {
    uint64_t done = 0;          // all segments up to this one
    uint64_t last = 0;          // of the pass; 0: none is under way
    uint64_t spent_ms = 0;      // on the pass so far, while a process ran
    uint64_t last_pass_ms = 0;  // how long the last whole one took
  };

  absl::Status CheckSegment(uint64_t segment, SleepingPacer* pace);
  void Load();
  void Save();

  const std::string path_;
  const Index* const index_;
  const SegmentSet* const segments_;
  const FragmentReader* const reader_;
  NodeMetrics* const metrics_;
  Progress progress_;
  // Of the last segment.
  uint64_t read_bytes_ = 0;
  uint64_t read_ns_ = 0;
};

}  // namespace openefs::datastore
