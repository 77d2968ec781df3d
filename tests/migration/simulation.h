// File systems migrate at random while clients work on them. The migrator and the jobs' questions
// about blobs are production code. Before and after each of their calls anything else may happen,
// also another process's run; calls and answers are lost, arrive late or twice, and processes die.
#pragma once

#include <cstdint>
#include <string>

namespace openefs::migration {

// Mistakes that the simulation must find.
enum class Planted {
  kNothing,
  kChangesNotNoted,    // a row that changes after it was sent is not sent again
  kSlotsLeftBehind,    // results of requests do not go along
  kRepairsLeftBehind,  // missing fragments are forgotten
  kOldGroupForgets,    // it does not remember that the file system has left
  kSwitchedTooEarly,   // the new group takes a batch for the last one before the seal
  kGivenUpAlone,       // the old group goes on after the system group has decided against it
  kStepsNotCompared,   // answers of groups about blobs are taken together across a migration
};

struct Counts {
  uint64_t switched = 0;
  uint64_t given_up = 0;
  uint64_t batches = 0;
  uint64_t late_copies = 0;  // of the migrator's calls
  uint64_t deaths = 0;
  uint64_t waits = 0;        // of clients' requests
  uint64_t asked_again = 0;  // questions about blobs that a migration came between
  std::string ToString() const;
};

// Returns what went wrong; empty: nothing. Adds to `counts`.
std::string Simulate(uint64_t seed, Planted planted, Counts* counts);

}  // namespace openefs::migration
