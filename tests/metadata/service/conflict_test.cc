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

bool Hinders(const Conflict& conflict, const pb::SegmentRequest& step) {
  const Scopes scopes = ScopesOfStep(step).value();
  return std::ranges::find_first_of(scopes, conflict.scopes) != scopes.end();
}

TEST_CASE("conflicts: a removal hinders the steps of its own file system alone") {
  const Conflict removal = ConflictOf(In(1, 'a', Remove("file")), kNewestRules);
  CHECK(Hinders(removal, In(1, 'b', Open("file", 1, "owner"))));
  CHECK_FALSE(Hinders(removal, In(2, 'b', Open("file", 1, "owner"))));
}

TEST_CASE("conflicts: no step runs while the rules rise") {
  pb::SegmentRequest raise;
  raise.add_operations()->mutable_raise_rules()->set_version(kNewestRules);
  const pb::SegmentRequest open = In(1, 'b', Open("file", 1, "owner"));
  CHECK(Hinders(ConflictOf(raise, kNewestRules - 1), open));
  CHECK_FALSE(Hinders(ConflictOf(raise, kNewestRules), open));
}

TEST_CASE("conflicts: a segment that names two file systems is no step, and hinders all") {
  pb::SegmentRequest both = In(1, 'a', Remove("file"));
  both.mutable_registers()->mutable_saved()->set_fs_id(2);
  CHECK_FALSE(ScopesOfStep(both).has_value());
  CHECK(Hinders(ConflictOf(both, kNewestRules), In(3, 'b', Open("file", 1, "owner"))));
}

TEST_CASE("conflicts: a lapsed client does not keep NFSv4.0 in the log for good") {
  pb::SegmentRequest old = In(1, 'a', Open("file", 1, "owner"));
  old.mutable_slot()->set_checksum(1);
  pb::MetadataEntry entry;
  entry.add_lapsed_clients(7);
  *entry.add_segments() = old;
  CHECK_FALSE(Hinders(ConflictOfLapsed(entry), old));
  *entry.add_segments() = In(1, 'b', Open("file", 1, "owner"));
  CHECK(Hinders(ConflictOfLapsed(entry), old));
}

}  // namespace
}  // namespace openefs::metadata::testing
