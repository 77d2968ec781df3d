// The audit log, from signed requests to LookupEvents, over the real state machine.
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <catch2/catch.hpp>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "control/api/dispatcher.h"
#include "control/file_systems/audit/audit_log.h"
#include "control/web/http/json_text.h"
#include "metadata/fsck/row_form.h"
#include "metadata/state/audit_table.h"
#include "proto/efs_keys.h"
#include "tests/control/api/kms/kms_fixture.h"
#include "tests/control/support/request_text.h"

namespace openefs::control {
namespace {

namespace json = boost::json;

// Ann and Guest share an account, in which Guest may only mount. Bob is another tenant.
struct AuditedApi : KmsFixture {
  AuditedApi() {
    AddUser("ANN", kAccount);
    AddUser("BOB", "210987654321");
    AddUser("ADMIN", efs_keys::kUsualAccount);
    AddUser("GUEST", kAccount,
            R"({"Statement": {"Effect": "Allow", "Action": "*:Client*", "Resource": "*"}})");
  }

  static std::string KeyOf(const std::string& user) {
    return "AKIA" + user + std::string(16 - user.size(), 'X');
  }

  void AddUser(const std::string& user, const std::string& account, const char* policy = "") {
    pb::EfsAccessKey key;
    key.set_id(KeyOf(user));
    key.set_account(account);
    key.set_user(user);
    key.set_secret("secret");
    key.set_policy(policy);
    REQUIRE(records
                .Change(metadata::RecordChange().Put(efs_keys::AccessKey(key.id()),
                                                     key.SerializeAsString()))
                .value());
  }

  HttpResponse Send(const std::string& user, const std::string& text,
                    const char* service = "elasticfilesystem", const char* secret = "secret") {
    HttpRequest request = ParseRequest(text);
    request.client = "192.0.2.7";
    SignRequest(request, KeyOf(user), secret, clock.WallMs() / 1'000, service);
    return dispatcher.Handle(request);
  }
  int Delete(const std::string& user, const std::string& id) {
    return Send(user, "DELETE /2015-02-01/file-systems/" + id + " HTTP/1.1\n").status;
  }

  json::object Lookup(const std::string& user, const json::object& members = {}) {
    const std::string head = "POST / HTTP/1.1\nX-Amz-Target: CloudTrail_20131101.LookupEvents\n\n";
    return json::parse(Send(user, head + json::serialize(members), "cloudtrail").body).as_object();
  }
  std::vector<json::object> Events(const std::string& user, json::object members = {}) {
    std::vector<json::object> events;
    do {
      json::object page = Lookup(user, members);
      for (const json::value& event : page.at("Events").as_array()) {
        events.push_back(json::parse(event.at("CloudTrailEvent").as_string()).as_object());
      }
      members["NextToken"] = page["NextToken"];
    } while (!members["NextToken"].is_null());
    return events;
  }
  // "ACTION:ERROR" for each event, newest first.
  std::string Outcomes(const std::string& user, const json::object& members = {}) {
    return absl::StrJoin(
        Events(user, members), " ", [](std::string* out, const json::object& event) {
          absl::StrAppend(out, TextIn(event, "eventName"), ":", TextIn(event, "errorCode"));
        });
  }

  const std::string fs = CreateFileSystem("one");
  Dispatcher dispatcher{services, EfsActions()};
};

json::object WithAttribute(const char* key, const std::string& value) {
  json::array attributes;
  attributes.push_back({{"AttributeKey", key}, {"AttributeValue", value}});
  return {{"LookupAttributes", attributes}};
}

}  // namespace

TEST_CASE("a deletion names its caller, to its own account and to administrators", "[api][audit]") {
  AuditedApi api;
  api.Ok("TagResource",
         {{"ResourceId", api.fs}, {"Tags", json::parse(R"([{"Key": "Name", "Value": "web"}])")}});
  CHECK(api.Send("ANN", "GET /2015-02-01/file-systems HTTP/1.1\n").status == 200);
  CHECK(api.Delete("GUEST", api.fs) == 403);
  CHECK(api.Delete("BOB", api.fs) == 404);
  CHECK(api.Delete("ANN", api.fs) == 204);

  CHECK(api.Outcomes("ANN") == "DeleteFileSystem: DeleteFileSystem:AccessDeniedException");
  CHECK(api.Outcomes("BOB") == "DeleteFileSystem:FileSystemNotFound");
  CHECK(api.Events("ADMIN", {{"MaxResults", 1}}).size() == 3);
  CHECK(api.Events("ADMIN", WithAttribute("ResourceName", "web")).size() == 2);
  CHECK(api.Events("BOB", WithAttribute("Username", "ANN")).empty());
  const json::object event = api.Events("ANN").at(0);
  CHECK(event.at("userIdentity").at("arn") == "arn:aws:iam::123456789012:user/ANN");
  CHECK(event.at("userIdentity").at("accessKeyId") == "AKIAANNXXXXXXXXXXXXX");
  CHECK(event.at("sourceIPAddress") == "192.0.2.7");
  CHECK(event.at("eventSource") == "elasticfilesystem.amazonaws.com");
  CHECK(AuditedApi::TextOf(event.at("requestParameters"), "fileSystemId") == api.fs);
}

TEST_CASE("a lookup checks its permission, times and token", "[api][audit]") {
  AuditedApi api;
  api.Delete("ANN", api.fs);
  const int64_t time = api.Lookup("ANN").at("Events").at(0).at("EventTime").as_int64();
  api.cluster.system.AdvanceMs(5'000);
  api.AddUser("EVE", AuditedApi::kAccount, R"({"Statement": [
      {"Effect": "Allow", "Action": "*", "Resource": "*"},
      {"Effect": "Deny", "Action": "cloudtrail:*", "Resource": "*",
       "Condition": {"StringEquals": {"unknown:Key": "x"}}}]})");
  CHECK(api.Send("EVE", "GET /2015-02-01/file-systems HTTP/1.1\n").status == 200);
  CHECK(api.Lookup("EVE").at("__type") == "AccessDeniedException");
  CHECK(api.Outcomes("ANN", {{"StartTime", time}, {"EndTime", time}}) == "DeleteFileSystem:");
  CHECK(api.Outcomes("ANN", {{"StartTime", time + 1}}) == "LookupEvents:AccessDeniedException");
  CHECK(api.Lookup("GUEST").at("__type") == "AccessDeniedException");
  CHECK(api.Lookup("ANN", {{"StartTime", 2}, {"EndTime", 1}}).at("__type") ==
        "InvalidTimeRangeException");
  CHECK(api.Lookup("ANN", {{"NextToken", "x"}}).at("__type") == "InvalidNextTokenException");
  CHECK(api.Lookup("ANN", WithAttribute("Colour", "x")).at("__type") == "ValidationException");
}

TEST_CASE("an event is stored before its change", "[api][audit]") {
  AuditedApi api;
  api.cluster.answer_lost = [&] { api.cluster.system.SetStatus(absl::UnavailableError("")); };
  CHECK(api.Delete("ANN", api.fs) == 503);
  api.cluster.system.SetStatus(absl::OkStatus());
  CHECK(api.FileSystem(api.fs).state() == pb::EFS_DELETING);
  CHECK(api.Outcomes("ANN") == "DeleteFileSystem:OutcomeUnknown");
}

TEST_CASE("KMS, EC2 and bad signatures are audited without secrets", "[api][audit]") {
  AuditedApi api;
  const std::string kms =
      "POST / HTTP/1.1\nX-Amz-Security-Token: HUSH\nX-Amz-Target: TrentService.";
  const std::string group =
      "POST / HTTP/1.1\nContent-Type: application/x-www-form-urlencoded\n\n"
      "Action=CreateSecurityGroup&GroupName=a&GroupDescription=d&SecurityToken=HUSH";
  api.Send("ANN", kms + "CreateKey\n\n{}", "kms");
  api.Send("GUEST", kms + "Encrypt\n\n" + R"({"KeyId": "k", "Plaintext": "HUSH"})", "kms");
  const std::string created = api.Send("ANN", group, "ec2").body;
  api.Send("ANN", group, "ec2");
  api.Send("ANN", kms + "DisableKey\n\n{}", "kms", "wrong");

  const std::string own =
      "CreateSecurityGroup:InvalidGroup.Duplicate CreateSecurityGroup: "
      "Encrypt:AccessDeniedException CreateKey:";
  CHECK(api.Outcomes("ANN") == own);
  CHECK(api.Outcomes("ADMIN") == "DisableKey:InvalidSignatureException " + own);
  CHECK(api.Outcomes("ANN", WithAttribute("ResourceType", "AWS::KMS::Key")) == "CreateKey:");
  CHECK_THAT(created, Catch::Contains(AuditedApi::TextOf(api.Events("ANN").at(1), "requestID")));
  const json::value group_id = api.Events("ANN").at(1).at("responseElements");
  CHECK_THAT(created, Catch::Contains(">" + AuditedApi::TextOf(group_id, "groupId") + "<"));
  CHECK_THAT(json::serialize(api.Lookup("ADMIN")), !Catch::Contains("HUSH"));
}

TEST_CASE("no request makes its event too large or unreadable", "[api][audit]") {
  AuditedApi api;
  const std::string head = "PUT /2015-02-01/file-systems/" + api.fs +
                           "/policy HTTP/1.1\nUser-Agent: " + std::string(20'000, '\xff') + "\n\n";
  const std::string policies[] = {"1e999", '"' + std::string(30'000, 'a') + '"'};
  for (const std::string& policy : policies)
    api.Send("ANN", head + R"({"Policy": )" + policy + "}");
  api.Delete("ANN", "%ff%1b%e2");
  CHECK(api.Events("ANN").size() == 3);
  CHECK(api.Events("ANN", WithAttribute("ResourceName", api.fs)).size() == 2);
}

TEST_CASE("a flood of refusals is limited, counted, and hides no change", "[api][audit]") {
  const std::string user = GENERATE("NOBODY", "GUEST", "ANN");
  AuditedApi api;
  const uint64_t revision = api.records.ChangesSince(UINT64_MAX)->revision;
  for (int i = 0; i < ApiAuditor::kRefusalsPerMinute + 7; ++i) api.Delete(user, "fs-00000000");
  CHECK(api.records.ChangesSince(UINT64_MAX)->revision == revision);
  api.Delete("BOB", api.fs);
  CHECK(api.Delete("ANN", api.fs) == 204);
  CHECK(api.Events("ADMIN").size() == ApiAuditor::kRefusalsPerMinute + 2);
  CHECK(api.Events("ADMIN", WithAttribute("ResourceName", api.fs)).size() == 2);
  api.clock.AdvanceMs(60'000);
  api.Delete(user, "fs-00000000");
  CHECK(api.Events("ADMIN").at(0).at("additionalEventData").at("droppedEvents") == 7);
}

TEST_CASE("the polls of a restricted key are stored once, and counted", "[api][audit]") {
  AuditedApi api;
  const auto poll = [&](const std::string& path) {
    return api.Send("GUEST", "GET /2015-02-01/file-systems/" + path + " HTTP/1.1\n").status;
  };
  for (int minute = 0; minute < 15; ++minute) {
    CHECK(poll(api.fs + "/policy") == 403);
    CHECK(poll(api.fs + "/policy") == 403);
    api.clock.AdvanceMs(60'000);
  }
  CHECK(api.Events("ADMIN").size() == 1);
  poll(api.fs + "/policy");
  CHECK(api.Events("ADMIN").at(0).at("additionalEventData").at("droppedEvents") == 29);
  poll(api.fs + "/backup-policy");
  poll("fs-00000000/policy");
  CHECK(api.Events("ADMIN").size() == 4);
}

TEST_CASE("a full audit queue evicts only its own oldest events", "[api][audit]") {
  metadata::testing::TestGroup group(kSystemGroup);
  const auto put = [&](uint64_t id, char account, pb::AuditEvent::Stage stage) {
    pb::Operation operation;
    pb::AuditEvent* event = operation.mutable_put_audit_event()->mutable_event();
    event->set_id(absl::StrFormat("%36d", id));
    event->set_account(std::string(12, account));
    event->set_stage(stage);
    REQUIRE(group.Run({operation}).error() == pb::FS_OK);
  };
  put(0, 'a', pb::AuditEvent::FINISHED);
  put(0, 'a', pb::AuditEvent::STARTED);  // it was overtaken
  put(1, 'b', pb::AuditEvent::REFUSED);
  const uint64_t end = 2 + metadata::AuditQueueCapacity(pb::AuditEvent::REFUSED);
  for (uint64_t id = 2; id < end; ++id) put(id, 'a', pb::AuditEvent::REFUSED);
  const size_t rows = group.Contents().size();
  for (uint64_t id = end; id < end + 10; ++id) {
    put(id, 'a', pb::AuditEvent::STARTED);
    put(id, 'a', pb::AuditEvent::REFUSED);
  }
  CHECK(group.Contents().size() == rows + 1);  // the head of the STARTED queue
  for (const auto& [key, value] : group.Contents())
    REQUIRE(metadata::FaultOfRow(key, value).empty());

  std::vector<pb::AuditEvent> kept;
  const metadata::Transaction txn(group.Snapshot());
  for (pb::AuditEventsResult page; !page.end();) {
    pb::ReadAuditEvents read;
    read.set_newest_ns(kept.empty() ? UINT64_MAX : kept.back().time_ns() - 1);
    page = metadata::ReadAuditPage(txn, read);
    kept.insert(kept.end(), page.events().begin(), page.events().end());
  }
  REQUIRE(kept.size() == end);
  CHECK(kept[end - 1].stage() == pb::AuditEvent::FINISHED);
  CHECK(std::stoi(kept[end - 2].id()) == 1);
  CHECK(std::stoi(kept[end - 3].id()) == 12);
}

TEST_CASE("a change goes ahead where the leader refuses its audit event", "[api][audit]") {
  AuditedApi api;
  struct RefusingLeader : metadata::MetadataClient {
    void Execute(std::unique_ptr<pb::SegmentRequest> request,
                 metadata::SegmentCallback done) override {
      if (request->operations(0).has_get_cluster_state())
        return rest->Execute(std::move(request), std::move(done));
      done(absl::InvalidArgumentError("an unknown operation"));
    }
    metadata::MetadataClient* rest = nullptr;
  } leader;
  leader.rest = &api.cluster;
  Dispatcher dispatcher(
      {api.records, api.network, api.limits, api.clock, api.services.random, leader}, EfsActions());
  HttpRequest request =  // this leader could not list clients either
      ParseRequest("DELETE /2015-02-01/file-systems/" + api.fs + "?EvenIfMounted=true HTTP/1.1\n");
  SignRequest(request, AuditedApi::KeyOf("ANN"), "secret", api.clock.WallMs() / 1'000);
  CHECK(dispatcher.Handle(request).status == 204);
  CHECK_FALSE(SearchAuditLog(leader, {}).ok());
}

TEST_CASE("deletion protection adds one member and refuses the deletion", "[api][audit]") {
  EfsFixture api;
  const std::string id = api.CreateFileSystem("one");
  const auto describe = [&] {
    return api.Ok("DescribeFileSystems", {}).at("FileSystems").at(0).as_object();
  };
  const json::object on = {{"FileSystemId", id}, {"DeletionProtection", true}};
  json::object expected = describe();
  CHECK(expected.emplace("DeletionProtection", true).second);
  api.cluster.before_change = [&] { api.Ok("PutDeletionProtection", on); };
  CHECK_THAT(api.Error("DeleteFileSystem", {{"FileSystemId", id}}).message,
             Catch::Contains("has deletion protection"));
  CHECK(describe() == expected);
  api.Ok("PutDeletionProtection", {{"FileSystemId", id}, {"DeletionProtection", false}});
  api.Ok("DeleteFileSystem", {{"FileSystemId", id}}, 204);
  CHECK(api.ErrorCode("PutDeletionProtection", on) == "IncorrectFileSystemLifeCycleState");
}

}  // namespace openefs::control
