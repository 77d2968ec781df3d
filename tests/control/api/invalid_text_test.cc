// Text that is not UTF-8, in requests and in the records that release dfcfc7c9 stored.
#include <catch2/catch.hpp>
#include <string>

#include "common/text.h"
#include "control/api/dispatcher.h"
#include "control/api/protocol/protocol.h"
#include "control/cluster/keys/access_key_admin.h"
#include "control/core/resources/network.h"
#include "tests/control/api/efs/efs_fixture.h"
#include "tests/control/api/fixture.h"

namespace openefs::control {

TEST_CASE("a damaged access key is listed, grants nothing and can be deleted", "[text]") {
  Fixture api(SystemClock::Get());
  const std::string name = efs_keys::AccessKey(Fixture::kKey);
  // A second user field, in Latin-1; or a truncated one.
  const std::string damage = GENERATE(as<std::string>(), "\x1a\x04j\xf6rg", "\x1a\x04j");
  const std::string damaged = api.records.Read(name)->value + damage;
  const auto status = [&] {
    Dispatcher dispatcher(api.services, EfsActions());
    return dispatcher.Handle(api.Request("GET /2015-02-01/file-systems HTTP/1.1\n")).status;
  };
  CHECK(status() == 200);
  api.Put(name, damaged);
  CHECK(status() == 403);
  const auto listed = ListAccessKeys(api.records).value();
  REQUIRE(listed.size() == 1);
  CHECK(listed[0].id() == Fixture::kKey);
  CHECK(listed[0].disabled());
  CHECK(RemoveAccessKey(api.records, Fixture::kKey).ok());
  CHECK(api.records.Read(name)->revision == 0);

  EfsFixture efs;
  REQUIRE(efs.records.Change(metadata::RecordChange().Put(name, damaged)).value());
  efs.caller.access_key = MakeAccessKey(efs.records, nullptr, {.user = "ann"}).value().id();
  efs.Ok("PutFileSystemPolicy",
         {{"FileSystemId", efs.CreateFileSystem("one")},
          {"Policy", R"({"Version": "2012-10-17", "Statement": [{
      "Effect": "Allow", "Action": "*", "Principal": {"AWS": "arn:aws:iam::)" +
                         std::string(efs_keys::kUsualAccount) + R"(:user/ann"}}]})"}});
}

TEST_CASE("a mount target in a zone with a Latin-1 name is listed and deleted", "[text]") {
  EfsFixture efs;
  efs.network.subnets[0].zone = "k\xf6ln";
  REQUIRE(PublishNetwork(efs.records, efs.network).ok());
  CHECK(ReadNetwork(efs.records).ok());
  const boost::json::object which = {
      {"MountTargetId",
       efs.CreateMountTarget(efs.CreateFileSystem("one"), efs.network.subnets[0].id)}};
  const HttpResponse listed =
      RenderReply(Protocol::kRestJson, {200, efs.Ok("DescribeMountTargets", which)});
  CHECK_THAT(listed.body, Catch::Contains("k\ufffdln"));
  efs.Ok("DeleteMountTarget", which, 204);
}

TEST_CASE("a request with invalid text is refused in a printable answer", "[text]") {
  Fixture api(SystemClock::Get());
  Dispatcher dispatcher(api.services, EfsActions());
  const auto [service, request] = GENERATE(table<std::string, std::string>({
      {"elasticfilesystem", "DELETE /2015-02-01/file-systems/fs-%FF%1B HTTP/1.1\n"},
      {"elasticfilesystem", "GET /2015-02-01/file-systems?CreationToken=j%F6rg HTTP/1.1\n"},
      {"elasticfilesystem", "GET /j\xf6rg\u200f HTTP/1.1\n"},
      {"elasticfilesystem",
       "POST /2015-02-01/file-systems HTTP/1.1\n\n{\"CreationToken\":\"\xf6\"}"},
      {"elasticfilesystem",
       "POST /2015-02-01/file-systems HTTP/1.1\n\n{\"CreationToken\":\"\\udcf6\"}"},
      {"kms", "POST / HTTP/1.1\nX-Amz-Target: TrentService.\xf6\u009b\n\n{}"},
      {"ec2", "POST / HTTP/1.1\nContent-Type: application/x-www-form-urlencoded\n\nAction=%1B%F6"},
  }));
  INFO(EscapeUnprintable(request));
  HttpResponse answer = dispatcher.Handle(api.Request(request, service));
  CHECK(answer.status == 400);
  std::erase(answer.body, '\n');
  CHECK(EscapeUnprintable(answer.body) == answer.body);
}

}  // namespace openefs::control
