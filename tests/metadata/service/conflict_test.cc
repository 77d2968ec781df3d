#include "metadata/service/conflict.h"

#include <algorithm>
#include <catch2/catch.hpp>

#include "metadata/rules.h"
#include "tests/metadata/service/group_harness.h"

namespace openefs::metadata::testing {
namespace {

pb::SegmentRequest In(uint64_t fs, char client, pb::Operation operation) {
  pb::SegmentRequest request = WithSlot(std::string(16, client), 1, PutRoot());
  request.mutable_operations(0)->mutable_put_root()->set_fs_id(fs);
  *request.add_operations() = std::move(operation);
  return request;
}

pb::MetadataEntry EntryOf(pb::SegmentRequest request) {
  pb::MetadataEntry entry;
  *entry.add_segments() = std::move(request);
  return entry;
}

bool Hinders(const pb::MetadataEntry& entry, const pb::SegmentRequest& step,
             uint32_t rules = kNewestRules) {
  const Scopes scopes = ScopesOfStep(step).value();
  return std::ranges::find_first_of(scopes, ScopesOfEntry(entry, rules)) != scopes.end();
}

TEST_CASE("conflicts: a removal hinders the steps of its own file system alone") {
  const pb::MetadataEntry removal = EntryOf(In(1, 'a', Remove("file")));
  CHECK(Hinders(removal, In(1, 'b', Open("file", 1, "owner"))));
  CHECK_FALSE(Hinders(removal, In(2, 'b', Open("file", 1, "owner"))));
}

TEST_CASE("conflicts: no step runs while the rules rise") {
  pb::SegmentRequest raise;
  raise.add_operations()->mutable_raise_rules()->set_version(kNewestRules);
  const pb::SegmentRequest open = In(1, 'b', Open("file", 1, "owner"));
  CHECK(Hinders(EntryOf(raise), open, kNewestRules - 1));
  CHECK_FALSE(Hinders(EntryOf(raise), open));
}

TEST_CASE("conflicts: a segment that names two file systems is no step, and hinders all") {
  pb::SegmentRequest both = In(1, 'a', Remove("file"));
  both.mutable_registers()->mutable_saved()->set_fs_id(2);
  CHECK_FALSE(ScopesOfStep(both).has_value());
  CHECK(Hinders(EntryOf(both), In(3, 'b', Open("file", 1, "owner"))));
}

TEST_CASE(
    "conflicts: an entry that may end a lapsed client hinders NFSv4.0, whose client that may be") {
  pb::SegmentRequest old = In(1, 'a', Open("file", 1, "owner"));
  old.mutable_slot()->set_checksum(1);
  pb::MetadataEntry entry = EntryOf(In(1, 'b', Open("file", 1, "owner")));
  CHECK_FALSE(Hinders(entry, old));
  entry.add_lapsed_clients(7);
  CHECK(Hinders(entry, old));
}

}  // namespace
}  // namespace openefs::metadata::testing
