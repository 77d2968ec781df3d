// The record store takes a change that is already in place for a repetition, and confirms it. Two
// requests that advance a counter from the same value would so both succeed, and count once. A
// random mark makes their changes differ, so that the slower one decides anew. A change that also
// creates or removes a record of its own needs none.
#pragma once

#include <string>

#include "absl/strings/str_cat.h"
#include "common/random.h"
#include "control/core/records/draft.h"
#include "metadata/client/record_store.h"

namespace openefs::control {

// The mark is never removed, so `kind` names a kind of counter, and not a resource.
inline std::string CounterMarkKey(const std::string& kind) { return kind + "-by"; }

inline std::string NewCounterMark() { return absl::StrCat(SystemRandom::Get()->Next64()); }

inline metadata::RecordChange WithCounterMark(metadata::RecordChange change,
                                              const std::string& kind) {
  change.Put(CounterMarkKey(kind), NewCounterMark());
  return change;
}

inline void AddCounterMark(Draft& draft, const std::string& kind) {
  draft.PutText(CounterMarkKey(kind), NewCounterMark());
}

}  // namespace openefs::control
