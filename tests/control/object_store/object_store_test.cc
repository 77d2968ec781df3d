#include <sys/resource.h>
#include <sys/stat.h>

#include <chrono>
#include <csignal>
#include <vector>

#include "common/mutex.h"
#include "control/http/http_server.h"
#include "control/http/xml.h"
#include "control/object_store/s3_store.h"
#include "tests/control/repository/test_repository.h"

namespace openefs::control::repository_testing {
namespace {

HttpResponse S3Failure(int status, const char* code) {
  return {status, {}, XmlTree("Error", XmlText("Code", code))};
}

HttpResponse S3Page(const char* key, const std::string& token) {
  return {
      200,
      {},
      XmlTree("ListBucketResult", XmlTree("Contents", XmlText("Key", key) + XmlText("Size", "7")) +
                                      XmlText("IsTruncated", token.empty() ? "false" : "true") +
                                      XmlText("NextContinuationToken", token))};
}

absl::StatusOr<std::vector<std::string>> ListPacks(ObjectStore& store) {
  std::vector<std::string> names;
  const auto collect = [&](const std::string& name) {
    names.push_back(name);
    return absl::OkStatus();
  };
  OPENEFS_RETURN_IF_ERROR(store.List("packs/", collect));
  return names;
}

// Gives the responses in turn, and repeats the last. tests/backup has a real server.
class ScriptedS3 {
 public:
  ScriptedS3(std::initializer_list<HttpResponse> script) : script_(script) {
    Must(server_.Start());
    store = Must(MakeS3Store({.url = "s3://bucket/prefix/",
                              .endpoint = "http://127.0.0.1:" + std::to_string(server_.port()),
                              .region = "us-east-1",
                              .credentials = Credentials{"key", "secret"},
                              .first_backoff_ms = 1},
                             signal));
  }

  std::vector<HttpRequest> requests() {
    MutexLock lock(mu_);
    return requests_;
  }
  void Stop() { server_.Stop(0); }

  std::shared_ptr<StopSignal> signal = std::make_shared<StopSignal>();
  std::unique_ptr<ObjectStore> store;

 private:
  HttpResponse Respond(const HttpRequest& request) {
    MutexLock lock(mu_);
    requests_.push_back(request);
    return script_[std::min(requests_.size(), script_.size()) - 1];
  }

  const std::vector<HttpResponse> script_;
  Mutex mu_;
  std::vector<HttpRequest> requests_;
  HttpServer server_{{{"127.0.0.1"}, 0, {}},
                     [this](const HttpRequest& request) { return Respond(request); },
                     SystemClock::Get(),
                     SystemRandom::Get()};
};

}  // namespace

TEST_CASE("S3 store: throttled and failed requests are repeated") {
  ScriptedS3 s3{S3Failure(503, "SlowDown"), S3Failure(429, ""), S3Failure(400, "RequestTimeout"),
                HttpResponse()};
  Must(s3.store->Put("packs/a", "bytes"));
  REQUIRE(s3.requests().size() == 4);
  const HttpRequest last = s3.requests().back();
  CHECK(last.target == "/bucket/prefix/packs/a");
  CHECK(last.body == "bytes");
  const auto authorization =
      std::get<Authorization>(ReadAuthorization(last, SystemClock::Get()->WallMs()));
  CHECK_FALSE(CheckSignature(last, authorization, "secret").has_value());
}

TEST_CASE("S3 store: only NoSuchKey means that an object is missing") {
  using Code = absl::StatusCode;
  const auto [status, name, code, attempts] = GENERATE(table<int, const char*, Code, size_t>(
      {{404, "NoSuchKey", Code::kNotFound, 1},
       {404, "NoSuchBucket", Code::kFailedPrecondition, 1},
       {301, "PermanentRedirect", Code::kFailedPrecondition, 1},
       {403, "AccessDenied", Code::kPermissionDenied, 1},
       {403, "QuotaExceeded", Code::kResourceExhausted, 1},
       {507, "XMinioStorageFull", Code::kResourceExhausted, 1},
       {503, "SlowDown", Code::kUnavailable, 6}}));
  ScriptedS3 s3{S3Failure(status, name)};
  const absl::Status error = s3.store->Get("config", 0, 1).status();
  CHECK(error.code() == code);
  CHECK_THAT(error.ToString(), Catch::Contains(name));
  CHECK(s3.requests().size() == attempts);
}

TEST_CASE("S3 store: a listing follows its pages, and is never cut short silently") {
  ScriptedS3 s3{S3Page("prefix/packs/a", "1+&="), S3Failure(503, "SlowDown"),
                S3Page("prefix/packs/b", "")};
  CHECK(Must(ListPacks(*s3.store)) == std::vector<std::string>{"packs/a", "packs/b"});
  CHECK(s3.requests().back().target.ends_with("&continuation-token=1%2B%26%3D"));

  const std::string whole = S3Page("prefix/packs/a", "").body;
  for (const std::string& body :
       {whole.substr(0, whole.size() - 5), "<!DOCTYPE a [<!ENTITY b 'c'>]>" + whole,
        S3Page("prefix/packs/a", "endless").body, std::string("<html/>")}) {
    ScriptedS3 broken{HttpResponse{200, {}, body}};
    CHECK(absl::IsUnavailable(ListPacks(*broken.store).status()));
  }
}

TEST_CASE("S3 store: ranges, and a server that has stopped") {
  ScriptedS3 s3{HttpResponse{206, {}, "234"}, HttpResponse{200, {}, "0123456"},
                S3Failure(416, "InvalidRange")};
  for (const char* expected : {"234", "234", ""}) CHECK(Must(s3.store->Get("a", 2, 3)) == expected);
  CHECK(*s3.requests().front().Header("range") == "bytes=2-4");
  s3.Stop();
  CHECK(absl::IsUnavailable(s3.store->Get("a", 0, 1).status()));
  s3.signal->Stop();
  CHECK(absl::IsCancelled(s3.store->Get("a", 0, 1).status()));
}

TEST_CASE("S3 store: malformed locations are refused") {
  const auto is_refused = [](const char* url, const char* endpoint) {
    return absl::IsInvalidArgument(
        MakeS3Store({url, endpoint, "region", Credentials()}, nullptr).status());
  };
  for (const char* url : {"s3://", "gs://bucket", "s3://bucket/../other", "s3://bucket/a?b"})
    CHECK(is_refused(url, "http://127.0.0.1"));
  for (const char* endpoint : {"127.0.0.1", "ftp://127.0.0.1", "http://127.0.0.1/path"})
    CHECK(is_refused("s3://bucket", endpoint));
}

TEST_CASE_METHOD(TestRepository, "directory store: an unmounted one is not an empty one") {
  CHECK(Must(ListPacks(*store)).empty());
  CHECK(absl::IsNotFound(store->Get("packs/a", 0, 1).status()));
  std::filesystem::remove(directory / "config");
  CHECK(absl::IsUnavailable(ListPacks(*store).status()));
  CHECK(absl::IsUnavailable(store->Get("packs/a", 0, 1).status()));
  CHECK(absl::IsUnavailable(store->Delete("packs/a")));
  CHECK(absl::IsUnavailable(store->Put("packs/a", "bytes")));
  CHECK(std::filesystem::is_empty(directory.path()));
}

TEST_CASE_METHOD(TestRepository, "directory store: ranges, special files and abandoned uploads") {
  for (const char* name : {"old", ".upload-old", ".upload-new"}) Must(store->Put(name, "01234"));
  CHECK(Must(store->Get("old", 3, 9)) == "34");
  CHECK(Must(store->Get("old", 9, 9)).empty());
  REQUIRE(::mkfifo((directory / "fifo").c_str(), 0600) == 0);
  CHECK(absl::IsDataLoss(store->Get("fifo", 0, 1).status()));
  const auto two_days_ago = std::filesystem::file_time_type::clock::now() - std::chrono::hours(48);
  for (const char* name : {"old", ".upload-old"})
    std::filesystem::last_write_time(directory / name, two_days_ago);
  Must(MakeDirectoryStore(directory.path(), {"config"})->RemoveAbandonedUploads());
  CHECK(Objects("") == std::set<std::string>{".upload-new", "config", "fifo", "old"});
}

TEST_CASE_METHOD(TestRepository, "directory store: a write that runs out of room changes nothing") {
  Must(store->Put("packs/a", "old"));
  rlimit usual{};
  REQUIRE(::getrlimit(RLIMIT_FSIZE, &usual) == 0);
  const rlimit small{10, usual.rlim_max};
  const auto handler = std::signal(SIGXFSZ, SIG_IGN);
  ::setrlimit(RLIMIT_FSIZE, &small);
  const absl::Status status = store->Put("packs/a", "more than ten bytes");
  ::setrlimit(RLIMIT_FSIZE, &usual);
  std::signal(SIGXFSZ, handler);
  CHECK(absl::IsResourceExhausted(status));
  CHECK(Must(store->Get("packs/a", 0, 99)) == "old");
  CHECK(Objects("") == std::set<std::string>{"config", "packs/a"});
}

}  // namespace openefs::control::repository_testing
