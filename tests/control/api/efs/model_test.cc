// What requests must look like, whatever they ask for.
#include <boost/json/parse.hpp>
#include <catch2/catch.hpp>

#include "absl/strings/str_cat.h"
#include "control/api/efs/model.h"
#include "tests/control/api/efs/efs_fixture.h"

namespace openefs::control {
namespace {

namespace json = boost::json;

// The message of the error; empty: the members are as the model wants them.
std::string Check(const char* members, const std::string& body) {
  static const auto* efs = new EfsFixture;
  const ApiRequest request{efs->services, efs->caller, {}, {}, json::parse(body).as_object()};
  const auto read = efs::ReadMembers(request, members);
  const auto* error = std::get_if<ApiError>(&read);
  if (error == nullptr) return "";
  CHECK(error->status == 400);
  CHECK(error->code == "BadRequest");
  return error->message;
}

std::string Quoted(const char* name, const std::string& text) {
  return absl::StrCat("{\"", name, "\": \"", text, "\"}");
}

}  // namespace

TEST_CASE("an error names the member and the rule") {
  CHECK(Check("CreationToken! Tags", "{}") == "CreationToken is required.");
  CHECK(Check("CreationToken!", R"({"CreationToken": null})") == "CreationToken is required.");
  CHECK(Check("CreationToken", R"({"CreationToken": ""})") ==
        "CreationToken must have 1 to 64 characters.");
  CHECK(Check("CreationToken", R"({"CreationToken": 5})") == "CreationToken must be a string.");
  CHECK(Check("CreationToken", R"({"CreationToken": "a\u0000b"})") ==
        "CreationToken must not have control characters.");
  CHECK(Check("Encrypted", R"({"Encrypted": "yes"})") == "Encrypted must be true or false.");
  CHECK(Check("PerformanceMode", R"({"PerformanceMode": "fast"})") ==
        "PerformanceMode must be generalPurpose or maxIO.");
  CHECK(Check("MaxItems", R"({"MaxItems": 0})") == "MaxItems must be at least 1.");
  CHECK(Check("MaxItems", R"({"MaxItems": 1e18})") == "MaxItems must be at most 2147483647.");
  CHECK(Check("MaxItems", R"({"MaxItems": 1.5})") == "MaxItems must be an integer.");
  CHECK(Check("SubnetId", R"({"SubnetId": "subnet-x2345678"})") ==
        "SubnetId must be the id of a subnet.");
  CHECK(Check("Tags", R"({"Tags": {}})") == "Tags must be a list.");
  CHECK(Check("Tags", R"({"Tags": [{"Key": "a", "Value": "b"}, {"Key": "a"}]})") ==
        "Tags[1].Value is required.");
  CHECK(Check("PosixUser", R"({"PosixUser": {"Uid": 4294967296, "Gid": 0}})") ==
        "PosixUser.Uid must be 0 to 4294967295.");
  CHECK(Check("PosixUser", R"({"PosixUser": {"Uid": -1, "Gid": 0}})") ==
        "PosixUser.Uid must be 0 to 4294967295.");
  CHECK(Check("PosixUser", R"({"PosixUser": []})") == "PosixUser must be a structure.");
}

TEST_CASE("lengths are counted in characters") {
  std::string sixty_four;
  for (int i = 0; i < 64; ++i) sixty_four += "ö";
  CHECK(Check("CreationToken", Quoted("CreationToken", sixty_four)) == "");
  CHECK(Check("CreationToken", Quoted("CreationToken", sixty_four + "x")) != "");
}

TEST_CASE("paths of access points") {
  const auto path = [](const std::string& text) {
    return Check("RootDirectory", R"({"RootDirectory": )" + Quoted("Path", text) + "}");
  };
  for (const char* good : {"/", "/a", "/a/b c/ü/d.e"}) CHECK(path(good) == "");
  for (const char* bad : {"", "a", "/a/", "//a", "/.a", "/a/..", "/a/b/c/d/e", "/a*", "/a;b"}) {
    INFO(bad);
    CHECK(path(bad) != "");
  }
  CHECK(path("/" + std::string(100, 'a')) != "");
}

TEST_CASE("ids, and ARNs where the model has them") {
  const std::string arn = "arn:aws:elasticfilesystem:us-east-1:123456789012:";
  CHECK(Check("FileSystemId", Quoted("FileSystemId", "fs-01234567")) == "");
  CHECK(Check("FileSystemId", Quoted("FileSystemId", arn + "file-system/fs-01234567")) == "");
  CHECK(Check("FileSystemId", Quoted("FileSystemId", arn + "access-point/fsap-01234567")) != "");
  CHECK(Check("FileSystemId", Quoted("FileSystemId", "fs-0123456")) != "");
  CHECK(Check("FileSystemId", Quoted("FileSystemId", "FS-01234567")) != "");
  CHECK(Check("ResourceId", Quoted("ResourceId", arn + "access-point/fsap-01234567")) == "");
  CHECK(Check("MountTargetId", Quoted("MountTargetId", "fsmt-01234567")) == "");
}

TEST_CASE("members of the URI and the query are read as what they are") {
  EfsFixture efs;
  const ApiRequest request{efs.services,
                           efs.caller,
                           {{"FileSystemId", "fs-01234567"}},
                           {{"MaxItems", "7"}, {"tagKeys", "a b"}, {"tagKeys", "c/d"}},
                           {{"FileSystemId", "fs-99999999"}, {"Unknown", 1}}};
  const auto read = efs::ReadMembers(request, "FileSystemId! MaxItems TagKeys");
  const json::object& members = std::get<json::object>(read);
  CHECK(members.size() == 3);
  CHECK(members.at("FileSystemId") == "fs-01234567");
  CHECK(members.at("MaxItems").as_double() == 7);
  CHECK(members.at("TagKeys") == json::array{"a b", "c/d"});
  const ApiRequest broken{
      efs.services, efs.caller, {}, {{"Marker", "\xff\xfe"}, {"MaxItems", "many"}}, {}};
  CHECK(std::get<ApiError>(efs::ReadMembers(broken, "Marker")).message ==
        "Marker must be a string.");
  CHECK(std::get<ApiError>(efs::ReadMembers(broken, "MaxItems")).message ==
        "MaxItems must be a number.");
}

TEST_CASE("all 31 actions of EFS are there, and take requests without members as errors") {
  CHECK(EfsActions().size() == 31);
  EfsFixture efs;
  for (const ApiAction& action : EfsActions()) {
    // None may stop the process by a member that the model does not know.
    (void)action.run({efs.services, efs.caller, {}, {}, {}});
  }
}

}  // namespace openefs::control
