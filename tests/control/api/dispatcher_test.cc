// What the API makes of requests before and after their actions: who asks, what for, what the
// answer looks like.
#include "control/api/dispatcher.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <catch2/catch.hpp>
#include <string>
#include <vector>

#include "metadata/contract/served_rules.h"
#include "metadata/secrets/access_secret.h"
#include "tests/control/api/fixture.h"
#include "tests/control/support/fakes.h"

namespace openefs::control {
namespace {

// Tells what it was given.
ApiResult Echo(const ApiRequest& request) {
  boost::json::object told{{"account", request.caller.account}, {"user", request.caller.user}};
  for (const auto& [name, value] : request.path) told[name] = value;
  std::string query;
  for (const auto& [name, value] : request.query) query += name + "=" + value + ";";
  told["query"] = query;
  told["body"] = request.body;
  return ApiReply{200, told};
}
ApiResult Create(const ApiRequest&) {
  return ApiReply{201, boost::json::object{{"SizeInBytes", 9007199254740993}, {"At", 1.5}}};
}
ApiResult Delete(const ApiRequest&) { return ApiReply{204, std::nullopt}; }
ApiResult Exists(const ApiRequest&) {
  return ApiError{409, "FileSystemAlreadyExists", "It \"exists\".", {{"FileSystemId", "fs-1"}}};
}

const std::vector<ApiAction> kActions = {
    {"UpdateFileSystem", "PUT", "/2015-02-01/file-systems/{FileSystemId}", Echo, "FileSystemId!"},
    {"DescribeFileSystem", "GET", "/2015-02-01/file-systems/{FileSystemId}", Delete,
     "FileSystemId!"},
    {"DescribeReplications", "GET", "/2015-02-01/file-systems/replication-configurations", Echo},
    {"DescribeTags", "GET", "/2015-02-01/tags/{FileSystemId}/", Echo, "FileSystemId!"},
    {"TagResource", "POST", "/2015-02-01/resource-tags/{ResourceId}", Echo, "ResourceId!"},
    {"CreateFileSystem", "POST", "/2015-02-01/file-systems", Create},
    {"CreateTwice", "POST", "/2015-02-01/twice", Exists},
    {"DeleteMountTarget", "DELETE", "/2015-02-01/mount-targets/{MountTargetId}", Delete,
     "MountTargetId!"},
    {"DeleteFileSystemPolicy", "DELETE", "/2015-02-01/file-systems/{FileSystemId}/policy", Delete,
     "FileSystemId!"},
    {"GetCaller", "GET", "/openefs/2026-12-01/caller", Echo, "", "openefs"},
    {"DescribeCluster", "GET", "/openefs/2026-12-01/cluster", Echo, "", "openefs"},
};

struct TestApi : Fixture {
  explicit TestApi(const SealingKey* root_key = nullptr)
      : Fixture(&manual, root_key), dispatcher(services, kActions) {}

  HttpResponse Ask(const std::string& text, const std::string& service = "elasticfilesystem") {
    return dispatcher.Handle(Request(text, service));
  }

  ManualClock manual;
  Dispatcher dispatcher;
};

std::string Header(const HttpResponse& response, const std::string& name) {
  for (const auto& field : response.headers) {
    if (field.first == name) return field.second;
  }
  return "";
}

// "400 BadRequest: message", with the code from where SDKs look first.
std::string ErrorIn(const HttpResponse& response) {
  const boost::json::value body = boost::json::parse(response.body);
  CHECK(std::string(body.at("ErrorCode").as_string()) == Header(response, "x-amzn-ErrorType"));
  return std::to_string(response.status) + " " + Header(response, "x-amzn-ErrorType") + ": " +
         std::string(body.at("Message").as_string());
}

std::string Told(const HttpResponse& response, const char* name) {
  REQUIRE(response.status == 200);
  const boost::json::value told = boost::json::parse(response.body).at(name);
  return told.is_string() ? std::string(told.as_string()) : boost::json::serialize(told);
}

}  // namespace

TEST_CASE("requests find their actions, with everything decoded", "[api]") {
  TestApi api;
  const HttpResponse update =
      api.Ask("PUT /2015-02-01/file-systems/fs-1 HTTP/1.1\n\n{\"ThroughputMode\":\"elastic\"}");
  CHECK(Told(update, "FileSystemId") == "fs-1");
  CHECK(Told(update, "account") == "123456789012");
  CHECK(Told(update, "user") == "ann");
  CHECK(Told(update, "body") == "{\"ThroughputMode\":\"elastic\"}");
  CHECK(Header(update, "x-amzn-RequestId").size() == 36);
  CHECK(Header(update, "Content-Type") == "application/json");
  const HttpResponse tag = api.Ask(
      "POST /2015-02-01/resource-tags/arn%3Aaws%3Aefs%3A%3A1%3Afile-system%2Ffs-1"
      "?tagKeys=a%20b&tagKeys=c%2Fd&x=1%2B1 HTTP/1.1\n");
  CHECK(Told(tag, "ResourceId") == "arn:aws:efs::1:file-system/fs-1");
  CHECK(Told(tag, "query") == "tagKeys=a b;tagKeys=c/d;x=1+1;");
  CHECK(Told(api.Ask("GET /2015-02-01/tags/fs-1 HTTP/1.1\n"), "FileSystemId") == "fs-1");
  CHECK(Told(api.Ask("GET /2015-02-01/tags/fs-1/ HTTP/1.1\n"), "FileSystemId") == "fs-1");
  CHECK(Told(api.Ask("GET /2015-02-01/file-systems/replication-configurations HTTP/1.1\n\n{}"),
             "body") == "{}");
}

TEST_CASE("answers as EFS gives them", "[api]") {
  TestApi api;
  const HttpResponse created = api.Ask("POST /2015-02-01/file-systems HTTP/1.1\n");
  CHECK(created.status == 201);
  CHECK(boost::json::parse(created.body).at("SizeInBytes").as_int64() == 9007199254740993);
  CHECK(boost::json::parse(created.body).at("At").as_double() == 1.5);
  const HttpResponse deleted = api.Ask("DELETE /2015-02-01/mount-targets/fsmt-1 HTTP/1.1\n");
  CHECK(deleted.status == 204);
  CHECK(deleted.body.empty());
  const HttpResponse exists = api.Ask("POST /2015-02-01/twice HTTP/1.1\n");
  CHECK(ErrorIn(exists) == "409 FileSystemAlreadyExists: It \"exists\".");
  CHECK(boost::json::parse(exists.body).at("FileSystemId") == "fs-1");
}

TEST_CASE("requests that no action can understand", "[api]") {
  TestApi api;
  const std::string unknown = "400 UnknownOperationException: There is no action ";
  CHECK(ErrorIn(api.Ask("GET /2015-02-01/nonsense?a=b HTTP/1.1\n")) ==
        unknown + "GET /2015-02-01/nonsense.");
  for (const char* path :
       {"/", "*", "/2015-02-01/file-systems/", "/2015-02-01/file-systems//",
        "/2015-02-01/file-systems/..", "/2015-02-01/file-systems/%2e%2E",
        "/2015-02-01/file-systems/%zz", "/2015-02-01/file-systems/a/b", "/2015-02-01//fs-1"}) {
    CHECK(ErrorIn(api.Ask(std::string("PUT ") + path + " HTTP/1.1\n")) ==
          unknown + "PUT " + path + ".");
  }
  const auto with_body = [&](const std::string& body) {
    return ErrorIn(api.Ask("PUT /2015-02-01/file-systems/fs-1 HTTP/1.1\n\n" + body));
  };
  const std::string not_json = "400 BadRequest: The body is not JSON: ";
  for (const std::string& body :
       {std::string("{\"a\":"), std::string("{} {}"), std::string("{a:1}"),
        std::string("{\"a\":\"\xff\"}"), std::string("\0", 1)}) {
    CHECK(with_body(body).starts_with(not_json));
  }
  CHECK(with_body("{\"a\":" + std::string(100'000, '[')).starts_with(not_json));
  for (const char* body : {"[]", "1", "null", "\"text\""}) {
    CHECK(with_body(body) == "400 BadRequest: The body must be a JSON object.");
  }
}

TEST_CASE("KMS is asked by a target, and answers as its clients expect", "[api]") {
  const SealingKey root(std::string(SealingKey::kBytes, 'r'));
  TestApi api(&root);
  const auto ask = [&](const std::string& action, const std::string& body) {
    return api.Ask("POST / HTTP/1.1\nX-Amz-Target: TrentService." + action + "\n\n" + body, "kms");
  };
  const auto error = [&](const std::string& action, const std::string& body) {
    const HttpResponse response = ask(action, body);
    CHECK(response.status == 400);
    return std::string(boost::json::parse(response.body).at("__type").as_string());
  };
  const HttpResponse made = ask("CreateKey", "{}");
  CHECK(Header(made, "Content-Type") == "application/x-amz-json-1.1");
  REQUIRE(made.status == 200);
  const boost::json::value key = boost::json::parse(made.body).at("KeyMetadata");
  const std::string body = "{\"KeyId\":" + boost::json::serialize(key.at("KeyId")) + "}";
  CHECK(ask("DescribeKey", body).status == 200);
  CHECK(error("DescribeKey", "{") == "SerializationException");
  CHECK(error("DescribeKey", "{}") == "ValidationException");
  CHECK(error("DescribeKey", R"({"KeyId": 5})") == "ValidationException");
  CHECK(error("MakeKey", "{}") == "UnknownOperationException");
  // Policies are asked about the key, however it is named.
  CHECK(ask("CreateAlias", R"({"AliasName": "alias/a", "TargetKeyId": )" +
                               boost::json::serialize(key.at("KeyId")) + "}")
            .status == 200);
  api.PutKey(R"({"Statement": [{"Effect": "Allow", "Action": "kms:*", "Resource": "*"},
                 {"Effect": "Deny", "Action": ["kms:DescribeKey", "kms:DeleteAlias"],
                  "Resource": )" +
             boost::json::serialize(key.at("Arn")) + "}]}");
  api.manual.AdvanceMs(AccessKeys::kFreshMs);
  CHECK(error("DescribeKey", body) == "AccessDeniedException");
  CHECK(error("DescribeKey", R"({"KeyId": "alias/a"})") == "AccessDeniedException");
  CHECK(error("DeleteAlias", R"({"AliasName": "alias/a"})") == "AccessDeniedException");
  CHECK(ask("GetKeyPolicy", body).status == 200);
}

TEST_CASE("a request to KMS is signed for its action", "[api]") {
  TestApi api;
  HttpRequest request = api.Request("POST / HTTP/1.1\n\n{}", "kms");
  request.headers.emplace_back("x-amz-target", "TrentService.ListKeys");
  HttpResponse response = api.dispatcher.Handle(request);
  CHECK(response.status == 400);
  CHECK(Header(response, "x-amzn-ErrorType") == "IncompleteSignatureException");
  response = api.Ask("POST / HTTP/1.1\nX-Amz-Target: TrentService.ListKeys\n\n{}");
  CHECK(Header(response, "x-amzn-ErrorType") == "InvalidSignatureException");
}

TEST_CASE("an access key whose secret is sealed signs like any other", "[api]") {
  const SealingKey root(std::string(SealingKey::kBytes, 'r'));
  TestApi with(&root);
  TestApi without;
  pb::EfsAccessKey key;
  key.set_id(with.kKey);
  key.set_account(with.kAccount);
  metadata::PutSecret(&root, with.kSecret, &key);
  const std::string get = "GET /2015-02-01/tags/fs-1 HTTP/1.1\n";
  for (TestApi* api : {&with, &without}) {
    api->Put(efs_keys::AccessKey(api->kKey), key.SerializeAsString());
  }
  CHECK(with.Ask(get).status == 200);
  CHECK_THAT(ErrorIn(without.Ask(get)), Catch::Contains("root_key_file"));
}

TEST_CASE("who has not proved who he is gets nothing, in words that his client knows", "[api]") {
  TestApi api;
  const std::string get = "GET /2015-02-01/tags/fs-1 HTTP/1.1\n";
  const auto code = [&](const HttpRequest& request) {
    const HttpResponse response = api.dispatcher.Handle(request);
    return std::to_string(response.status) + " " + Header(response, "x-amzn-ErrorType");
  };
  const auto signed_by = [&](const std::string& key, const std::string& secret, int64_t skew_s) {
    HttpRequest request = ParseRequest(get);
    SignRequest(request, key, secret, api.manual.WallMs() / 1000 + skew_s);
    return request;
  };
  CHECK(code(signed_by(api.kKey, api.kSecret, 0)) == "200 ");
  CHECK(code(ParseRequest(get)) == "403 MissingAuthenticationTokenException");
  CHECK(code(signed_by("AKIAOTHER", api.kSecret, 0)) == "403 UnrecognizedClientException");
  CHECK(code(signed_by("AKIA-OTHER/", api.kSecret, 0)) == "403 IncompleteSignatureException");
  CHECK(code(signed_by(api.kKey, "other", 0)) == "403 InvalidSignatureException");
  CHECK(code(signed_by(api.kKey, api.kSecret, -1'000)) == "403 InvalidSignatureException");
  CHECK(code(api.Request(get, "s3")) == "403 InvalidSignatureException");
}

TEST_CASE("forms and their errors are answered in XML", "[api]") {
  TestApi api;
  const std::string form =
      "POST / HTTP/1.1\nContent-Type: application/x-www-form-urlencoded; charset=utf-8\n\n"
      "Action=DescribeSubnets&Version=2016-11-15";
  const HttpResponse subnets = api.Ask(form, "ec2");
  CHECK_THAT(subnets.body, Catch::Contains("<requestId>" + Header(subnets, "x-amzn-RequestId") +
                                           "</requestId><subnetSet"));
  HttpRequest forged = api.Request(form, "ec2");
  forged.body += "&A=b";
  const HttpResponse ec2 = api.dispatcher.Handle(forged);
  CHECK(ec2.status == 401);
  CHECK(ec2.body.find("<Response><Errors><Error><Code>AuthFailure</Code><Message>") !=
        std::string::npos);
  CHECK(ec2.body.find("<RequestID>" + Header(ec2, "x-amzn-RequestId") + "</RequestID>") !=
        std::string::npos);
  forged = api.Request(form, "sts");
  forged.body += "&A=b";
  const HttpResponse sts = api.dispatcher.Handle(forged);
  CHECK(sts.status == 403);
  CHECK(sts.body.find("<Error><Type>Sender</Type><Code>SignatureDoesNotMatch</Code>") !=
        std::string::npos);
  const std::string fields = form.substr(0, form.find("Action"));
  CHECK(api.Ask(fields + "Action=%zz", "sts").status == 400);
  const HttpResponse none = api.Ask(fields + "Version=1", "sts");
  CHECK(none.body.find("<Code>InvalidAction</Code>") != std::string::npos);
  std::string many = fields;
  for (int i = 0; i < 10'001; ++i) many += "a&";
  CHECK(api.Ask(many, "sts").status == 400);
}

TEST_CASE("a key that is disabled opens nothing a second later", "[api]") {
  TestApi api;
  const std::string get = "GET /2015-02-01/tags/fs-1 HTTP/1.1\n";
  const int before = api.metadata.calls();
  for (int i = 0; i < 10; ++i) CHECK(api.Ask(get).status == 200);
  CHECK(api.metadata.calls() == before + 12);  // the version, the key, and a policy each time
  api.PutKey("", true);
  api.manual.AdvanceMs(AccessKeys::kFreshMs);
  CHECK(ErrorIn(api.Ask(get)) ==
        "403 UnrecognizedClientException: The security token included in the request is invalid.");
}

TEST_CASE("a key may do what its policy allows", "[api]") {
  TestApi api;
  pb::EfsMountTarget target;
  target.set_file_system("fs-1");
  api.Put(efs_keys::MountTarget(api.kAccount, "fsmt-1"), target.SerializeAsString());
  api.PutKey(R"({"Statement": [
    {"Effect": "Allow", "Action": ["elasticfilesystem:*", "ec2:Describe*"], "Resource": "*",
     "Condition": {"IpAddress": {"aws:SourceIp": "10.0.0.0/8"}}},
    {"Effect": "Deny", "Action": "elasticfilesystem:Delete*", "Resource":
     "arn:aws:elasticfilesystem:us-east-1:123456789012:file-system/fs-1"}]})");
  CHECK(api.Ask("POST /2015-02-01/file-systems HTTP/1.1\n").status == 201);
  CHECK(api.Ask("GET /2015-02-01/tags/fs-1 HTTP/1.1\n").status == 200);
  // A mount target is its file system's.
  CHECK(ErrorIn(api.Ask("DELETE /2015-02-01/mount-targets/fsmt-1 HTTP/1.1\n")) ==
        "403 AccessDeniedException: User: arn:aws:iam::123456789012:user/ann is not authorized to "
        "perform: elasticfilesystem:DeleteMountTarget on resource: "
        "arn:aws:elasticfilesystem:us-east-1:123456789012:file-system/fs-1 "
        "(denied by statement 2 of the identity's policy)");
  CHECK(api.Ask("DELETE /2015-02-01/mount-targets/fsmt-2 HTTP/1.1\n").status == 204);
  const std::string form =
      "POST / HTTP/1.1\nContent-Type: application/x-www-form-urlencoded\n\nAction=";
  CHECK(api.Ask(form + "DescribeSubnets", "ec2").status == 200);
  const HttpResponse denied = api.Ask(form + "CreateSecurityGroup", "ec2");
  CHECK(denied.status == 403);
  CHECK(denied.body.find("<Code>UnauthorizedOperation</Code>") != std::string::npos);
  CHECK(api.Ask(form + "GetCallerIdentity", "sts").status == 200);
  HttpRequest elsewhere = api.Request("GET /2015-02-01/tags/fs-1 HTTP/1.1\n");
  elsewhere.client = "192.168.0.1";
  CHECK(api.dispatcher.Handle(elsewhere).status == 403);
}

TEST_CASE("the policy of a file system holds for its users, however they name it", "[api]") {
  TestApi api;
  pb::EfsFileSystem file_system;
  file_system.set_policy(R"({"Statement": {"Effect": "Deny", "Principal": "*",
                             "Action": "elasticfilesystem:TagResource"}})");
  api.Put(efs_keys::FileSystem(api.kAccount, "fs-1"), file_system.SerializeAsString());
  pb::EfsAccessPoint access_point;
  access_point.set_file_system("fs-1");
  api.Put(efs_keys::AccessPoint(api.kAccount, "fsap-1"), access_point.SerializeAsString());
  const auto tag = [&](const std::string& id) {
    return api.Ask("POST /2015-02-01/resource-tags/" + id + " HTTP/1.1\n").status;
  };
  CHECK(tag("fs-1") == 403);
  CHECK(tag("arn%3Aaws%3Aother%3A%3A%3Afile-system%2Ffs-1") == 403);
  CHECK(tag("fsap-1") == 403);
  // What means nothing to the action does not make it about something else.
  for (const char* beside : {"AccessPointId=fs-2", "MountTargetId=fsmt-2", "FileSystemId=fs-2"}) {
    CHECK(tag(std::string("fs-1?") + beside) == 403);
  }
  CHECK(tag("fs-2") == 200);
  CHECK(api.Ask("GET /2015-02-01/tags/fs-1 HTTP/1.1\n").status == 200);
}

TEST_CASE("who owns the account can take away a policy that denies everything", "[api]") {
  TestApi api;
  pb::EfsFileSystem file_system;
  file_system.set_policy(
      R"({"Statement": {"Effect": "Deny", "Principal": "*", "Action": "elasticfilesystem:*"}})");
  api.Put(efs_keys::FileSystem(api.kAccount, "fs-1"), file_system.SerializeAsString());
  const std::string remove = "DELETE /2015-02-01/file-systems/fs-1/policy HTTP/1.1\n";
  CHECK(api.Ask("GET /2015-02-01/tags/fs-1 HTTP/1.1\n").status == 403);
  CHECK(api.Ask(remove).status == 204);
  api.PutKey(
      R"({"Statement": {"Effect": "Allow", "Action": "elasticfilesystem:*", "Resource": "*"}})");
  api.manual.AdvanceMs(AccessKeys::kFreshMs);
  CHECK(api.Ask(remove).status == 403);
}

TEST_CASE("a policy that says what mounts need leaves the API alone", "[api]") {
  TestApi api;
  pb::EfsFileSystem file_system;  // as the console of EFS writes it for "enforce encryption"
  file_system.set_policy(R"({"Version": "2012-10-17", "Statement": [
    {"Effect": "Allow", "Principal": {"AWS": "*"}, "Action": "elasticfilesystem:ClientMount",
     "Condition": {"Bool": {"elasticfilesystem:AccessedViaMountTarget": "true"}}},
    {"Effect": "Deny", "Principal": {"AWS": "*"}, "Action": "*",
     "Condition": {"Bool": {"aws:SecureTransport": "false"}}}]})");
  api.Put(efs_keys::FileSystem(api.kAccount, "fs-1"), file_system.SerializeAsString());
  CHECK(api.Ask("GET /2015-02-01/tags/fs-1 HTTP/1.1\n").status == 200);
}

TEST_CASE("actions of our own have their own names in policies", "[api]") {
  TestApi api;
  api.PutKey(
      R"({"Statement": {"Effect": "Allow", "Action": "elasticfilesystem:*", "Resource": "*"}})");
  CHECK(ErrorIn(api.Ask("GET /openefs/2026-12-01/cluster HTTP/1.1\n"))
            .find("perform: openefs:DescribeCluster on resource: *") != std::string::npos);
  CHECK(api.Ask("GET /openefs/2026-12-01/caller HTTP/1.1\n").status == 200);
  api.PutKey(R"({"Statement": {"Effect": "Allow", "Action": "openefs:*", "Resource": "*"}})");
  api.manual.AdvanceMs(AccessKeys::kFreshMs);
  CHECK(api.Ask("GET /openefs/2026-12-01/cluster HTTP/1.1\n").status == 200);
}

TEST_CASE("a policy that can't be read allows nothing", "[api]") {
  TestApi api;
  api.PutKey("{}");
  CHECK(api.Ask("POST /2015-02-01/file-systems HTTP/1.1\n").status == 403);
}

TEST_CASE("no action is served below the oldest served feature version", "[api]") {
  TestApi api;
  uint32_t version = GENERATE(0, metadata::kOldestServedRules - 1);
  int asked = 0;
  FakeMetadata leader([&](GroupId, const pb::Operation& operation, pb::OperationResult& result) {
    asked += operation.has_get_cluster_state();
    result.mutable_cluster_state()->set_rules(version);
    return absl::OkStatus();
  });
  Dispatcher dispatcher(
      {api.records, api.network, api.limits, api.manual, api.services.random, leader}, kActions);
  const HttpRequest create = api.Request("POST /2015-02-01/file-systems HTTP/1.1\n");
  CHECK_THAT(ErrorIn(dispatcher.Handle(create)),
             Catch::StartsWith("503 ServiceUnavailable") &&
                 Catch::Contains(metadata::kAwaitsFinalization));
  const std::string kms = "POST / HTTP/1.1\nX-Amz-Target: TrentService.ListKeys\n\n{}";
  CHECK(dispatcher.Handle(api.Request(kms, "kms")).status == 503);
  version = metadata::kOldestServedRules;
  for (int i = 0; i < 3; ++i) CHECK(dispatcher.Handle(create).status == 201);
  CHECK(asked == 3);
}

TEST_CASE("a metadata service without a leader is worth another try", "[api]") {
  TestApi api;
  api.metadata.SetStatus(absl::UnavailableError("no leader"));
  const std::string get = "GET /2015-02-01/tags/fs-1 HTTP/1.1\n";
  CHECK(ErrorIn(api.Ask(get)) ==
        "503 ServiceUnavailable: The cluster is temporarily unavailable; try again.");
  api.metadata.SetStatus(absl::InternalError("broken"));
  CHECK(ErrorIn(api.Ask(get)).starts_with("500 InternalServerError"));
  api.metadata.SetStatus(absl::OkStatus());
  CHECK(api.Ask(get).status == 200);
}

}  // namespace openefs::control
