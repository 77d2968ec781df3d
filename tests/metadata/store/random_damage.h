// The property that a check finds the same at any memory budget, whatever is wrong with the store.
#pragma once

#include <catch2/catch.hpp>
#include <iterator>
#include <map>
#include <random>
#include <string>
#include <vector>

#include "metadata/fsck/check.h"
#include "metadata/kv/transaction.h"
#include "metadata/schema/keys.h"
#include "proto/records.pb.h"
#include "tests/common/temp_dir.h"

namespace openefs::metadata {

// Gives the report without a budget. The smallest budget holds three records in each sorter.
inline CheckReport CheckAtEveryBudget(const KvSnapshot& store, int* scratch_writes = nullptr) {
  const TempDir scratch;
  const auto check = [&](uint64_t memory_bytes) {
    const auto has_room = [scratch_writes] {
      if (scratch_writes != nullptr) ++*scratch_writes;
      return true;
    };
    return CheckStore(
        store,
        {.memory_bytes = memory_bytes, .scratch_directory = scratch.path(), .has_room = has_room});
  };
  const auto counts = [](const CheckReport& report) {
    return std::vector{report.problem_count, report.rows,    report.inodes,
                       report.entries,       report.extents, report.blobs};
  };
  CheckReport unlimited = check(UINT64_MAX);
  REQUIRE(unlimited.complete);
  for (const uint64_t memory_bytes : {0, 4'000}) {
    const CheckReport tiny = check(memory_bytes);
    REQUIRE(tiny.complete);
    REQUIRE(tiny.problems == unlimited.problems);
    REQUIRE(counts(tiny) == counts(unlimited));
  }
  return unlimited;
}

// Deletes rows, gives them the value of another row of their kind, or moves directories. Every kind
// of row is as likely.
inline void DamageAtRandom(std::map<std::string, std::string>* rows, uint64_t seed) {
  std::mt19937_64 random(seed);
  std::map<KeyTag, std::vector<std::string>> keys;
  for (const auto& [key, value] : *rows) keys[TagOf(key)].push_back(key);
  const auto any_of = [&](KeyTag tag) { return keys[tag][random() % keys[tag].size()]; };
  const auto intact = *rows;
  for (uint64_t left = 1 + random() % 6; left > 0; --left) {
    const KeyTag tag = std::next(keys.begin(), static_cast<int>(random() % keys.size()))->first;
    const uint64_t how = random() % 3;
    const std::string key = any_of(how == 2 ? KeyTag::kInode : tag);
    if (how == 0) {
      rows->erase(key);
    } else if (how == 1) {
      (*rows)[key] = intact.at(any_of(tag));
    } else {
      auto inode = ParseStored<pb::InodeRecord>(key, intact.at(key));
      inode.set_parent(DecodeU64(any_of(KeyTag::kInode).substr(kKeyPrefixBytes)));
      (*rows)[key] = inode.SerializeAsString();
    }
  }
}

// `rows` are those of a clean store that is too large for the smallest budget.
inline void CheckRandomDamages(const std::map<std::string, std::string>& rows, int seeds) {
  int damaged = 0;
  int scratch_writes = 0;
  for (int seed = 0; seed <= seeds; ++seed) {
    CAPTURE(seed);
    auto copy = rows;
    if (seed != 0) DamageAtRandom(&copy, seed);
    const auto engine = MakeMemoryKv();
    REQUIRE(engine->Write(KvWrites(copy.begin(), copy.end())).ok());
    const CheckReport report = CheckAtEveryBudget(*engine->Snapshot(), &scratch_writes);
    if (seed == 0) REQUIRE(report.problems == std::vector<std::string>());
    damaged += report.Clean() ? 0 : 1;
  }
  CHECK(damaged > seeds / 2);
  CHECK(scratch_writes > seeds);
}

}  // namespace openefs::metadata
