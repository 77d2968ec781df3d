// What a log shows of the state machine, so that a few logs can be chosen that show the most.
#pragma once

#include <cstdint>
#include <vector>

#include "tests/releases/logs/logs.pb.h"

namespace openefs::old_logs {

// The first time that a log shows a behaviour, such as "at version 27, LOCK fails with FS_DENIED".
struct Sighting {
  uint64_t behaviour = 0;  // a hash of its description
  uint32_t worth = 0;
  uint32_t entries = 0;  // of the log, up to and with the one that shows it
  uint64_t cost = 0;     // of those entries: about the microseconds to replay them, plus their size
};

// Replays the log. The result is ordered by `entries`.
std::vector<Sighting> Survey(const Log& log);

// How many of its entries are worth a survey.
int UsefulEntries(const Log& log);

}  // namespace openefs::old_logs
