#include "control/core/store_marks/store_marks.h"

#include <catch2/catch.hpp>
#include <functional>
#include <map>
#include <random>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "control/web/http/http_server.h"
#include "control/web/http/xml.h"
#include "control/web/object_store/s3_store.h"
#include "tests/common/seeds.h"
#include "tests/control/support/groups.h"

namespace openefs::control {
namespace {

using Objects = std::map<std::string, std::string>;
constexpr auto kNewMark = ObjectStore::Proof::kNewMark;
constexpr auto kLastMark = ObjectStore::Proof::kLastMark;

// One address, and the servers that may answer there.
class SharedAddress {
 public:
  SharedAddress() {
    REQUIRE(server_.Start().ok());
    store = MakeS3Store({.url = "s3://bucket",
                         .endpoint = absl::StrCat("http://127.0.0.1:", server_.port()),
                         .region = "us-east-1",
                         .credentials = Credentials{"key", "secret"},
                         .first_backoff_ms = 1},
                        std::make_shared<StopSignal>())
                .value();
  }

  StoreMarks MarksOf(Groups& cluster) {
    const auto check = [this] { return store->Get("config", 0, 1).status(); };
    return {store.get(), metadata::RecordStore(&cluster), {"mark", {"a/", "b/"}, "s3://b", check}};
  }

  // These may be changed while no request is under way.
  Objects right = {{"config", "c"}};
  std::function<Objects*()> choose = [this] { return &right; };  // null: a proxy's page
  size_t page_names = 20;
  bool is_full = false;
  int requests = 0;
  std::unique_ptr<ObjectStore> store;

 private:
  std::string List(const Objects& objects, std::map<std::string, std::string> query) const {
    const std::string& prefix = query["prefix"];
    const std::string after = std::max(query["start-after"], query["continuation-token"]);
    std::set<std::string> names;
    for (const auto& [name, bytes] : objects) {
      if (!name.starts_with(prefix)) continue;
      const size_t slash = query.contains("delimiter") ? name.find('/', prefix.size()) : name.npos;
      const std::string shown = slash == name.npos ? name : name.substr(0, slash + 1);
      if (shown > after) names.insert(shown);
    }
    const bool is_cut = names.size() > page_names;
    while (names.size() > page_names) names.erase(std::prev(names.end()));
    std::string xml = XmlText("IsTruncated", is_cut ? "true" : "false");
    if (is_cut) xml += XmlText("NextContinuationToken", *names.rbegin());
    for (const std::string& name : names) {
      xml += name.ends_with('/') ? XmlTree("CommonPrefixes", XmlText("Prefix", name))
                                 : XmlTree("Contents", XmlText("Key", name) + XmlText("Size", "1"));
    }
    return XmlTree("ListBucketResult", xml);
  }

  HttpResponse Respond(const HttpRequest& request) {
    MutexLock lock(mu_);
    ++requests;
    Objects* const objects = choose();
    if (objects == nullptr) return {200, {}, "<html>Down for maintenance</html>"};
    const std::pair<std::string, std::string> target = absl::StrSplit(request.target, '?');
    if (!target.second.empty()) {
      std::map<std::string, std::string> query;
      for (const absl::string_view part : absl::StrSplit(target.second, '&')) {
        const std::pair<std::string, std::string> field = absl::StrSplit(part, '=');
        query[field.first] = PercentDecode(field.second).value();
      }
      return {200, {}, List(*objects, query)};
    }
    const std::string name = target.first.substr(sizeof("/bucket"));
    if (request.method == "PUT" && is_full) return {507, {}, ""};
    if (request.method == "PUT") (*objects)[name] = request.body;
    if (request.method == "DELETE") objects->erase(name);
    if (request.method != "GET") return {};
    if (objects->contains(name)) return {206, {}, objects->at(name)};
    return {404, {}, XmlTree("Error", XmlText("Code", "NoSuchKey"))};
  }

  Mutex mu_;
  HttpServer server_{{{"127.0.0.1"}, 0, {}},
                     [this](const HttpRequest& request) { return Respond(request); },
                     SystemClock::Get(),
                     SystemRandom::Get()};
};

std::set<std::string> NamesOf(const auto& objects, const std::string& prefix) {
  std::set<std::string> names;
  for (const auto& [name, object] : objects) {
    if (name.starts_with(prefix) && name.find('.') == name.npos) names.insert(name);
  }
  return names;
}

}  // namespace

TEST_CASE("store marks: a proven listing is the right server's, however servers change") {
  for (const int seed : SeedsToRun(0, 4)) {
    INFO("seed " << seed);
    std::mt19937_64 random(seed);
    SharedAddress address;
    Groups cluster;
    StoreMarks marks = address.MarksOf(cluster);
    for (int i = 0; i < 60; ++i) address.right[absl::StrCat("a/", i % 2 + 1, "/", random())] = "x";
    Objects empty;
    Objects copy = address.right;
    REQUIRE(marks.Renew() == absl::OkStatus());
    Objects stale = copy;
    // The wrong servers keep what they get, and one of them takes turns with the right one.
    Objects* wrong = nullptr;
    uint64_t percent = 0;
    bool is_wrong = false;
    address.choose = [&] {
      if (random() % 100 < (is_wrong ? 60 : percent)) is_wrong = !is_wrong;
      return is_wrong ? wrong : &address.right;
    };
    int proofs = 0;
    int swallowed = 0;
    for (int step = 0; step < 150; ++step) {
      wrong = std::array<Objects*, 4>{&empty, &stale, &stale, nullptr}.at(random() % 4);
      percent = random() % 3 == 0 ? 30 : 3;
      is_wrong = random() % 3 == 0;
      copy = address.right;
      const std::string name = absl::StrCat("a/1/", random());
      if (address.store->Put(name, "x").ok() && !address.right.contains(name)) ++swallowed;
      const auto proof = random() % 2 == 0 ? kNewMark : kLastMark;
      const auto page = marks.List("a/1/", "", proof);
      if (!page.ok()) {
        REQUIRE(absl::IsUnavailable(page.status()));
        continue;
      }
      ++proofs;
      REQUIRE(NamesOf(*page, "") == NamesOf(address.right, "a/1/"));
      // The newest copy that can be told from the store.
      if (proof == kNewMark && random() % 2 == 0) stale = copy;
    }
    CHECK(proofs > 10);
    CHECK(swallowed > 10);
    address.choose = [&] { return &address.right; };
    CHECK(marks.Renew() == absl::OkStatus());
    address.choose = [&] { return &stale; };
    CHECK(LacksMark(marks.CheckAllPlaces()));
  }
}

TEST_CASE("store marks: the first mark does not go to a server that takes turns with the store") {
  SharedAddress address;
  Groups cluster;
  StoreMarks marks = address.MarksOf(cluster);
  Objects empty;
  // The identity is checked on the right server, and then the mark is written to the wrong one.
  address.choose = [&] { return address.requests == 1 ? &address.right : &empty; };
  CHECK_FALSE(marks.Renew().ok());
  CHECK(marks.ReadRecord().value().name().empty());
  address.choose = [&] { return &address.right; };
  CHECK(marks.Renew() == absl::OkStatus());
}

TEST_CASE("store marks: two histories of a cluster share a store, and both refuse an older copy") {
  SharedAddress address;
  Groups original;
  Groups clone;
  StoreMarks ahead = address.MarksOf(original);
  StoreMarks behind = address.MarksOf(clone);
  REQUIRE(ahead.Renew().ok());
  const std::string record = ahead.ReadRecord().value().SerializeAsString();
  REQUIRE(metadata::RecordStore(&clone).Change(metadata::RecordChange().Put("mark", record)).ok());
  const int lead = GENERATE(1, 2, 3, 9);
  for (int round = 0; round < 3; ++round) {
    for (int i = 0; i < lead; ++i) REQUIRE(ahead.Renew() == absl::OkStatus());
    REQUIRE(behind.CheckAllPlaces() == absl::OkStatus());
    Objects stale = address.right;
    REQUIRE(behind.Renew() == absl::OkStatus());
    REQUIRE(ahead.CheckAllPlaces() == absl::OkStatus());
    std::swap(stale, address.right);
    CHECK(LacksMark(behind.CheckAllPlaces()));
    std::swap(stale, address.right);
  }
  CHECK(NamesOf(address.right, "a/").size() <= 6);
}

TEST_CASE("store marks: a listing skips other folders, and works with short pages and no room") {
  SharedAddress address;
  Groups cluster;
  StoreMarks marks = address.MarksOf(cluster);
  REQUIRE(marks.Renew().ok());
  for (int i = 0; i < 3'000; ++i) address.right[absl::StrCat("a/", i % 50 + 10, "/", i)] = "x";
  const Objects before = address.right;
  address.right["a/11/0.link-9999999999999-1"] = "of a process that crashed long ago";
  int most_requests = 60;  // through all folders it would take over 600
  SECTION("usual pages") {}
  SECTION("short pages") {
    address.page_names = 2;
    most_requests = 300;
  }
  SECTION("a full store") {
    address.is_full = true;
    most_requests = 300;
  }
  address.requests = 0;
  CHECK(NamesOf(marks.List("a/11/", "", kLastMark).value(), "") == NamesOf(before, "a/11/"));
  CHECK(address.requests <= most_requests);
  CHECK(address.right == before);
}

}  // namespace openefs::control
