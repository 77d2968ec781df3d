// Counts a data node's records anew, and compares that with everything the node keeps up to date.
#pragma once

#include <catch2/catch.hpp>
#include <map>
#include <vector>

#include "datastore/node/local_data_node.h"

namespace openefs::datastore {

struct Counted {
  std::map<uint64_t, SegmentTotals> segments;
  std::map<TombstoneKind, uint64_t> tombstones;
  std::map<TombstoneKind, uint64_t> needed;
};

inline Counted ReadCounts(const LocalDataNode& node) {
  Counted told;
  const auto note_totals = [&](uint64_t id, const SegmentTotals& totals) {
    told.segments[id] = totals;
  };
  REQUIRE(node.index().ForEachTotals(note_totals).ok());
  const auto into = [](std::map<TombstoneKind, uint64_t>* counts) {
    return [counts](const TombstoneKind& kind, uint64_t count) { (*counts)[kind] = count; };
  };
  REQUIRE(node.index().ForEachTombstones(into(&told.tombstones)).ok());
  for (uint64_t killed = 1; killed <= node.segments().Last(); ++killed) {
    REQUIRE(node.index().ForEachNeededTombstones(killed, into(&told.needed)).ok());
  }
  return told;
}

inline void CheckTotals(const LocalDataNode& node) {
  const Counted told = ReadCounts(node);
  Counted counted;
  for (const auto& [segment, totals] : told.segments) {
    REQUIRE(node.segments().Find(segment) == totals);
    counted.segments[segment].size = totals.size;
  }
  for (const uint64_t segment : node.segments().Ids()) {
    const std::vector<StoredRecord> records = node.index().StoredIn(segment, 0, 10'000).value();
    for (const StoredRecord& record : records) {
      SegmentTotals& totals = counted.segments[segment];
      REQUIRE(record.at.offset + record.Bytes() <= totals.size);
      if (record.type == RecordType::kPut) {
        ++totals.fragments;
        totals.live_bytes += record.Bytes();
        continue;
      }
      const uint64_t killed = record.killed_segment;
      ++counted.tombstones[{segment, killed}];
      if (killed == segment || node.segments().Find(killed).size == 0) continue;
      ++counted.needed[{segment, killed}];
      ++totals.needed_tombstones;
    }
  }
  REQUIRE(told.segments == counted.segments);
  REQUIRE(told.tombstones == counted.tombstones);
  REQUIRE(told.needed == counted.needed);
}

}  // namespace openefs::datastore
