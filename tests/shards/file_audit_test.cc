// The file audit log of a Max I/O file system: written by the state machines, read as the API does.
#include "absl/strings/str_cat.h"
#include "control/file_systems/audit/file_events.h"
#include "metadata/state/file_audit_table.h"
#include "tests/shards/tree.h"

namespace openefs::shards {
namespace {

using EventLines = std::vector<std::string>;

struct AuditedTree : Tree {
  pb::SegmentRequest Audited(Compound compound) {
    pb::SegmentRequest request = slot.Next(std::move(compound));
    request.mutable_audit()->mutable_client()->set_address("10.0.0.7");
    request.mutable_audit()->set_log_bytes(log_bytes);
    return request;
  }

  pb::FileRef Do(Compound compound) {
    const pb::SegmentResponse response = Send(Audited(std::move(compound)));
    REQUIRE(Last(response).error() == pb::FS_OK);
    return response.registers().current();
  }

  control::FileEventPage Search(const control::FileEventQuery& query = {}) {
    migration::Wire wire = cluster.ControlWire();
    auto page = control::SearchFileEvents(wire, cluster.fs(), query);
    REQUIRE(page.status() == absl::OkStatus());
    return *std::move(page);
  }

  // Oldest first, from pages of three.
  EventLines Lines(const std::string& path = "") {
    control::FileEventQuery query;
    query.path = path;
    query.limit = 3;
    EventLines lines;
    while (true) {
      const control::FileEventPage page = Search(query);
      for (const control::FileEvent& event : page.events) {
        lines.insert(lines.begin(),
                     absl::StrCat(pb::FileAuditEvent::Kind_Name(event.record.kind()), " ",
                                  event.path, event.new_path.empty() ? "" : " ", event.new_path));
      }
      if (!page.next_ns) return lines;
      query.newest_ns = *page.next_ns;
    }
  }

  uint64_t log_bytes = uint64_t{1} << 20;
};

TEST_CASE("file audit: a removed tree keeps its paths across shards and migrations") {
  AuditedTree tree;
  const bool spreads = GENERATE(false, true);
  const pb::FileRef a = tree.Must(Mkdir(tree.root, "a"));
  std::vector<pb::FileRef> below;
  for (const char* name : {"b", "bb", "c", "d"}) below.push_back(tree.Must(Mkdir(a, name)));
  if (spreads) tree.Must(Spread(a));
  EventLines removals;
  size_t next = 0;
  for (const std::string name : {"b", "bb", "c", "d"}) {
    tree.Must(Create(below[next], "\xff"));
    tree.Do(Remove(below[next++], "\xff"));
    tree.Do(Remove(a, name));
    removals.insert(removals.end(), {"REMOVE /a/" + name + "/\xff", "REMOVE /a/" + name});
  }
  tree.Do(Remove(tree.root, "a"));
  removals.emplace_back("REMOVE /a");
  for (uint32_t shard = 0; shard < Tree::kShards; ++shard) tree.cluster.Migrate(shard, 3);
  CHECK(tree.Lines() == removals);
  CHECK(tree.Lines("/a/b") == EventLines{removals[0], removals[1]});
  tree.Check();
}

TEST_CASE("file audit: a retry through another front-end adds no event, nor does a failure") {
  AuditedTree tree;
  const auto twice = [&](Compound compound) {
    const pb::SegmentRequest request = tree.Audited(std::move(compound));
    REQUIRE(Last(tree.Send(request)).error() == pb::FS_OK);
    tree.front_end = tree.cluster.AddFrontEnd();
    const pb::SegmentResponse response = tree.Send(request);
    REQUIRE(Last(response).error() == pb::FS_OK);
    return response.registers().current();
  };
  const pb::FileRef file = twice(Create(tree.in[1], "f"));
  twice(Create(tree.in[2], "g"));
  twice(Link(file, tree.in[3], "l"));
  twice(Rename(tree.in[1], "f", tree.in[2], "g"));
  twice(Chmod(tree.in[2], 0751));
  tree.Do(Chmod(tree.in[2], 0751));
  CHECK(Last(tree.Send(tree.Audited(Remove(tree.root, "2")))).error() == pb::FS_NOTEMPTY);
  CHECK(tree.Lines() == EventLines{"CREATE /1/f", "CREATE /2/g", "LINK /3/l", "REMOVE /2/g",
                                   "RENAME /1/f /2/g", "SET_PERMISSIONS /2"});
}

TEST_CASE("file audit: a file's name is found for as long as it has one") {
  AuditedTree tree;
  if (GENERATE(false, true)) tree.Must(Spread(tree.in[1]));
  const std::string name = tree.NameInPart(2, "f");
  const pb::FileRef file = tree.Must(Create(tree.in[1], name));
  tree.Do(Chmod(file, 0600));
  CHECK(tree.Lines() == EventLines{"SET_PERMISSIONS /1/" + name});
  tree.Must(Remove(tree.in[1], name));
  control::FileEventQuery query;
  query.inode = file.inode();
  const control::FileEventPage page = tree.Search(query);
  REQUIRE(page.events.size() == 1);
  CHECK(page.events[0].path == "/1");
  CHECK(page.events[0].record.lacks_name());
  CHECK(page.events[0].record.permissions().mode() == 0600);
}

TEST_CASE("file audit: a path deeper than an event holds is completed, or marked as incomplete") {
  AuditedTree tree;
  std::vector<pb::FileRef> chain = {tree.in[0]};
  std::string path = "/0";
  for (int i = 0; i < metadata::kMaxAuditedNames + 5; ++i, path += "/d")
    chain.push_back(tree.Must(Mkdir(chain.back(), "d")));
  tree.Do(Mkdir(chain.back(), "last"));
  CHECK(tree.Lines() == EventLines{"CREATE " + path + "/last"});
  tree.Must(Remove(chain.back(), "last"));
  for (chain.pop_back(); !chain.empty(); chain.pop_back()) tree.Must(Remove(chain.back(), "d"));
  const EventLines lines = tree.Lines(path + "/last");
  REQUIRE(lines.size() == 1);
  CHECK(lines[0].starts_with("CREATE .../d/d/"));
}

TEST_CASE("file audit: the oldest events are overwritten, and all go with the file system") {
  AuditedTree tree;
  tree.log_bytes = 4'000;
  for (int i = 0; i < 60; ++i) {
    tree.Do(Mkdir(tree.in[1], std::to_string(i)));
    tree.Do(Remove(tree.in[1], std::to_string(i)));
  }
  const control::FileEventPage page = tree.Search();
  CHECK(page.totals.bytes <= tree.log_bytes);
  CHECK(page.totals.overwritten_before_ns > 0);
  CHECK(page.totals.dropped == 0);
  REQUIRE(page.events.size() > 4);
  CHECK(page.events[0].path == "/1/59");
  CHECK(tree.cluster.RowsOf(metadata::KeyTag::kFileAuditEvent).size() == page.events.size());
  CHECK(tree.cluster.RowsOf(metadata::KeyTag::kFileAuditRemoval).size() < page.events.size());
  tree.cluster.Delete();
  for (const GroupId group : migration::kGroups) {
    for (uint32_t shard = 0; shard < Tree::kShards; ++shard) {
      const std::string prefix = metadata::EncodeU64(ShardId(tree.cluster.fs(), shard));
      CHECK(tree.cluster.world().store(group).Under(prefix).empty());
    }
  }
}

TEST_CASE("file audit: a shard that does not answer fails the search") {
  AuditedTree tree;
  tree.cluster.stuck = ShardId(tree.cluster.fs(), 2);
  migration::Wire wire = tree.cluster.ControlWire();
  CHECK_FALSE(control::SearchFileEvents(wire, tree.cluster.fs(), {}).ok());
}

TEST_CASE("file audit: feature version 28 stores no event") {
  AuditedTree tree;
  for (const GroupId group : migration::kGroups) tree.cluster.world().rules[group] = 28;
  tree.Do(Mkdir(tree.root, "a"));
  CHECK(tree.cluster.RowsOf(metadata::KeyTag::kFileAuditHead).empty());
}

}  // namespace
}  // namespace openefs::shards
