// Decisions on records that others change as well.
#include "control/core/records/draft.h"

#include <catch2/catch.hpp>
#include <functional>

#include "proto/efs.pb.h"
#include "tests/control/support/test_cluster.h"

namespace openefs::control {
namespace {

struct Store {
  void Set(const std::string& key, const std::string& text) {
    REQUIRE(records.Change(metadata::RecordChange().Put(key, text)).value());
  }
  std::string Get(const std::string& key) { return records.Read(key)->value; }

  TestCluster cluster;
  metadata::RecordStore records{&cluster};
};

}  // namespace

TEST_CASE("a decision is made anew when what it was made by has changed") {
  Store store;
  store.Set("a", "1");
  store.cluster.before_change = [&] { store.Set("a", "2"); };
  int attempts = 0;
  const absl::Status status = Decide(store.records, [&](Draft& draft) {
    CHECK(draft.again() == (attempts++ > 0));
    draft.PutText("b", draft.FindText("a"));
    return true;
  });
  CHECK(status.ok());
  CHECK(attempts == 2);
  CHECK(store.Get("b") == "2");
}

TEST_CASE("what was only looked at does not hold up a change") {
  Store store;
  store.Set("a", "1");
  store.cluster.before_change = [&] { store.Set("a", "2"); };
  int attempts = 0;
  const absl::Status status = Decide(store.records, [&](Draft& draft) {
    ++attempts;
    CHECK(draft.Look({"a", "none"}).size() == 2);
    CHECK(draft.HasFewer("a", 2));
    CHECK_FALSE(draft.HasFewer("a", 1));
    draft.PutText("b", "1");
    return true;
  });
  CHECK(status.ok());
  CHECK(attempts == 1);
}

TEST_CASE("a decision against a change changes nothing") {
  Store store;
  const absl::Status status = Decide(store.records, [](Draft& draft) {
    draft.PutText("b", "1");
    return false;
  });
  CHECK(status.ok());
  CHECK(store.Get("b").empty());
}

TEST_CASE("who is always overtaken gives up after a while") {
  Store store;
  int others = 0;
  std::function<void()> overtake = [&] {
    store.Set("a", std::to_string(++others));
    store.cluster.before_change = overtake;
  };
  store.cluster.before_change = overtake;
  const absl::Status status = Decide(store.records, [](Draft& draft) {
    draft.PutText("b", draft.FindText("a"));
    return true;
  });
  CHECK(absl::IsUnavailable(status));
  CHECK(store.Get("b").empty());
}

TEST_CASE("a store that fails is not taken for an empty one") {
  Store store;
  store.Set("a", "no message");
  const absl::Status corrupt = Decide(store.records, [](Draft& draft) {
    CHECK_FALSE(draft.Find<pb::EfsFileSystem>("a"));
    draft.PutText("b", "1");
    return true;
  });
  CHECK(absl::IsDataLoss(corrupt));
  CHECK(store.Get("b").empty());
  store.cluster.system.SetStatus(absl::UnavailableError("no leader"));
  for (const bool change : {false, true}) {
    const absl::Status silent = Decide(store.records, [&](Draft& draft) {
      CHECK(draft.FindText("a").empty());
      CHECK(draft.List("a", "", 1).end);
      return change;
    });
    CHECK(absl::IsUnavailable(silent));
  }
}

}  // namespace openefs::control
