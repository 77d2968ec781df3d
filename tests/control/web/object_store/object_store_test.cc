#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include <chrono>
#include <csignal>
#include <thread>
#include <vector>

#include "common/mutex.h"
#include "control/web/http/http_server.h"
#include "control/web/http/xml.h"
#include "control/web/object_store/s3_object_lock.h"
#include "control/web/object_store/s3_store.h"
#include "control/web/object_store/s3_versions.h"
#include "tests/control/backup/repository/test_repository.h"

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

std::string S3Version(const char* kind, const std::string& key, int second, const char* etag,
                      bool latest) {
  return XmlTree(
      kind, XmlText("Key", "prefix%2F" + key) + XmlText("VersionId", etag) +
                XmlText("IsLatest", latest ? "true" : "false") +
                XmlText("LastModified", "1970-01-01T00:00:0" + std::to_string(second) + ".000Z") +
                XmlText("ETag", etag) + XmlText("Size", "7"));
}

HttpResponse S3VersionPage(const std::string& versions, const std::string& next_key) {
  return {200,
          {},
          XmlTree("ListVersionsResult",
                  versions + XmlText("EncodingType", "url") +
                      XmlText("IsTruncated", next_key.empty() ? "false" : "true") +
                      XmlText("NextKeyMarker", next_key) + XmlText("NextVersionIdMarker", "v"))};
}

// For the rest of this thread's life, a pread of at least `min_bytes` fails with EIO.
bool FailReadsOfThisThread(uint32_t min_bytes) {
  sock_filter rules[] = {BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
                         BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_pread64, 0, 3),
                         BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, args[2])),
                         BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K, min_bytes, 0, 1),
                         BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EIO),
                         BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)};
  const sock_fprog program{std::size(rules), rules};
  return ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
         ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

// Gives the responses in turn, and repeats the last. tests/backup has a real server.
class ScriptedS3 {
 public:
  ScriptedS3(std::initializer_list<HttpResponse> script) : script_(script) {
    Must(server_.Start());
    options = {.url = "s3://bucket/prefix/",
               .endpoint = "http://127.0.0.1:" + std::to_string(server_.port()),
               .region = "us-east-1",
               .credentials = Credentials{"key", "secret"},
               .first_backoff_ms = 1};
    store = Must(MakeS3Store(options, signal));
  }

  std::vector<HttpRequest> requests() {
    MutexLock lock(mu_);
    return requests_;
  }
  void Stop() { server_.Stop(0); }

  std::shared_ptr<StopSignal> signal = std::make_shared<StopSignal>();
  S3Options options;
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

TEST_CASE("S3 store: an expired token is no reason to give up") {
  ScriptedS3 s3{S3Failure(400, "ExpiredToken"), HttpResponse()};
  Must(s3.store->Put("packs/a", "bytes"));
  CHECK(s3.requests().size() == 2);
}

TEST_CASE("S3 store: a redirected upload keeps its body and checksum, and is signed again") {
  ScriptedS3 there{HttpResponse()};
  const std::string location = there.options.endpoint + "/prefix/a?rk=1";
  ScriptedS3 here{HttpResponse{307, {{"Location", location}}, ""}, HttpResponse()};
  for (int i = 0; i < 2; ++i) Must(here.store->Put("a", "abc"));
  REQUIRE(there.requests().size() == 1);
  const HttpRequest put = there.requests().front();
  CHECK("http://" + *put.Header("host") + put.target == location);
  CHECK(put.body == "abc");
  CHECK(*put.Header("content-md5") == "kAFQmDzST7DWlj99KOF/cg==");  // RFC 1321 A.5
  const auto signature =
      std::get<Authorization>(ReadAuthorization(put, SystemClock::Get()->WallMs()));
  CHECK_FALSE(CheckSignature(put, signature, "secret").has_value());

  ScriptedS3 loop{HttpResponse{307, {{"Location", "/bucket/prefix/a"}}, ""}};
  CHECK_THAT(loop.store->Put("a", "").ToString(), Catch::Contains("too many redirects"));
}

TEST_CASE("S3 store: the bucket's region is learned once") {
  ScriptedS3 s3{GENERATE(HttpResponse{301, {{"X-Amz-Bucket-Region", "eu-west-1"}}, ""},
                         HttpResponse{400, {}, XmlTree("Error", XmlText("Region", "eu-west-1"))}),
                HttpResponse()};
  for (int i = 0; i < 2; ++i) Must(s3.store->Delete("a"));
  REQUIRE(s3.requests().size() == 3);
  CHECK_THAT(*s3.requests().back().Header("authorization"), Catch::Contains("/eu-west-1/s3/"));
}

TEST_CASE("S3 store: the stored contents decide a creation, whatever the server makes of it") {
  const std::string stored = GENERATE("mine", "mine too");
  const auto expected = stored == "mine" ? absl::StatusCode::kOk : absl::StatusCode::kAlreadyExists;
  const HttpResponse missing = S3Failure(404, "NoSuchKey");
  const HttpResponse found{206, {}, stored};
  ScriptedS3 exists{found};
  ScriptedS3 ignores{missing, HttpResponse(), found};
  ScriptedS3 refuses{missing, S3Failure(501, "NotImplemented"), HttpResponse(), found};
  ScriptedS3 retried{missing, S3Failure(500, ""), S3Failure(409, "ConditionalRequestConflict"),
                     S3Failure(412, "PreconditionFailed"), found};
  for (ScriptedS3* s3 : {&exists, &ignores, &refuses, &retried})
    CHECK(s3->store->Create("a", "mine").code() == expected);
  CHECK(exists.requests().size() == 1);
  CHECK(refuses.requests().at(2).Header("if-none-match") == nullptr);
  CHECK(retried.requests().at(3).Header("if-none-match") != nullptr);
}

TEST_CASE("S3 store: the versions of a past time are selected across pages") {
  ScriptedS3 s3{S3VersionPage(S3Version("Version", "copied", 8, "c", true) +
                                  S3Version("Version", "copied", 1, "c", false) +
                                  S3Version("DeleteMarker", "deleted", 6, "", true) +
                                  S3Version("Version", "deleted", 1, "d", false) +
                                  S3Version("Version", "later", 6, "l", true) +
                                  S3Version("DeleteMarker", "pruned", 2, "", true),
                              "prefix%2Fpruned"),
                S3VersionPage(S3Version("Version", "pruned", 1, "p", false) +
                                  S3Version("Version", "spoiled", 6, "junk", true) +
                                  S3Version("Version", "spoiled", 5, "second", false) +
                                  S3Version("Version", "spoiled", 5, "first", false),
                              "")};
  const auto client = Must(S3Client::Make(s3.options, s3.signal));
  DataByKey selected;
  for (const auto& [name, object] : Must(ListObjectsAsOf(*client, absl::FromUnixSeconds(5))))
    selected[name] = object.unchanged ? "unchanged" : object.version;
  CHECK(selected == DataByKey{{"copied", "unchanged"}, {"deleted", "d"}, {"spoiled", "second"}});
  CHECK(s3.requests().back().target.ends_with("&key-marker=prefix%2Fpruned&version-id-marker=v"));
}

TEST_CASE("S3 store: the status 200 does not prove a copy") {
  ScriptedS3 s3{S3Failure(200, "InternalError"), HttpResponse{200, {}, "<CopyObjectResult/>"},
                HttpResponse()};
  const auto client = Must(S3Client::Make(s3.options, s3.signal));
  CHECK(RestoreObjectVersion(*client, "a", "v").ok());
  CHECK(absl::IsUnavailable(RestoreObjectVersion(*client, "a", "v")));
}

TEST_CASE("S3 store: a refused retention is an error unless the object has a longer one") {
  const int wanted_s = GENERATE(4, 6);
  ScriptedS3 s3{
      S3Failure(403, "AccessDenied"),
      HttpResponse{
          200, {}, XmlTree("Retention", XmlText("RetainUntilDate", "1970-01-01T00:00:05Z"))}};
  const auto client = Must(S3Client::Make(s3.options, s3.signal));
  CHECK(ExtendRetention(*client, "a", {"COMPLIANCE", absl::FromUnixSeconds(wanted_s)}).ok() ==
        (wanted_s < 5));
}

TEST_CASE("S3 store: only NoSuchKey means that an object is missing") {
  using Code = absl::StatusCode;
  const auto [status, name, code, attempts] = GENERATE(table<int, const char*, Code, size_t>(
      {{404, "NoSuchKey", Code::kNotFound, 1},
       {404, "NoSuchBucket", Code::kFailedPrecondition, 1},
       {301, "PermanentRedirect", Code::kFailedPrecondition, 1},
       {403, "AccessDenied", Code::kPermissionDenied, 1},
       {403, "InvalidObjectState", Code::kDataLoss, 1},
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

TEST_CASE("S3 store: a proxy's page is no object, and confirms no write") {
  const std::string page = "<html>Down for maintenance</html>";
  const Pairs of_file = {{"ETag", "e"}, {"Content-Type", "text/html; charset=utf-8"}};
  ScriptedS3 s3{GENERATE_REF(HttpResponse{200, {}, page}, HttpResponse{200, of_file, page},
                             HttpResponse{206, of_file, page})};
  CHECK(absl::IsUnavailable(s3.store->Put("a", "bytes")));
  CHECK(absl::IsUnavailable(s3.store->Get("a", 0, 5).status()));
  CHECK(absl::IsUnavailable(s3.store->Delete("a")));
  CHECK(absl::IsUnavailable(s3.store->DescribeExpiry("a").status()));
}

TEST_CASE("S3 store: ranges, and a server that has stopped") {
  ScriptedS3 s3{HttpResponse{206, {}, "234"}, HttpResponse{200, {{"ETag", "e"}}, "0123456"},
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

TEST_CASE_METHOD(TestRepository, "directory store: one of several creators wins") {
  std::vector<absl::Status> results(8);
  {
    std::vector<std::jthread> creators;
    for (size_t i = 0; i < results.size(); ++i)
      creators.emplace_back(
          [&, i] { results[i] = store->Create("points/a", std::string(i, 'x')); });
  }
  const std::string winner = Must(store->Get("points/a", 0, 99));
  CHECK(results.at(winner.size()).ok());
  CHECK(std::ranges::count_if(results, absl::IsAlreadyExists) == 7);
  CHECK(store->Create("points/a", winner).ok());
  std::map<std::string, uint64_t> sizes;
  Must(store->ListWithSizes("", [&](const std::string& name, ListedObject object) {
    sizes[name] = object.bytes;
    return absl::OkStatus();
  }));
  CHECK(sizes == decltype(sizes){{"config", 0}, {"points/a", winner.size()}});
}

TEST_CASE_METHOD(TestRepository, "directory store: whoever may write to it may use its folders") {
  namespace fs = std::filesystem;
  const bool is_root = ::geteuid() == 0;
  fs::permissions(directory.path(), fs::perms::all);
  Must(store->Put("packs/a", "bytes"));
  const fs::perms wanted = is_root ? fs::perms::all : fs::perms::owner_all;
  CHECK((fs::status(directory / "packs").permissions() & wanted) == wanted);
}

TEST_CASE_METHOD(TestRepository, "directory store: EIO is damage unless all reads fail") {
  Must(store->Put("packs/a", "bytes"));
  const bool all_fail = GENERATE(false, true);
  absl::Status status = absl::UnimplementedError("the kernel has no seccomp");
  std::thread([&] {
    if (FailReadsOfThisThread(all_fail ? 0 : 5)) status = store->Get("packs/a", 0, 5).status();
  }).join();
  INFO(status);
  CHECK((all_fail ? absl::IsUnavailable(status) : absl::IsDataLoss(status)));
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
