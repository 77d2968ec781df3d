#include "tests/control/api/efs/efs_fixture.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <catch2/catch.hpp>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "control/api/backup/actions.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

namespace json = boost::json;

std::string AsText(const json::value& value) {
  return value.is_string() ? std::string(value.as_string().c_str()) : json::serialize(value);
}

void AddToQuery(std::string name, const json::value& value, ApiRequest* request) {
  if (name == "TagKeys" || name == "DeletionMode") name[0] = absl::ascii_tolower(name[0]);
  if (!value.is_array()) {
    request->query.emplace(name, AsText(value));
    return;
  }
  for (const json::value& item : value.as_array()) request->query.emplace(name, AsText(item));
}

}  // namespace

ApiResult EfsFixture::Run(const std::string& name, const json::object& members) {
  std::vector<ApiAction> actions = EfsActions();
  actions.insert(actions.end(), OpenefsActions().begin(), OpenefsActions().end());
  actions.insert(actions.end(), backup::AllActions().begin(), backup::AllActions().end());
  const auto action = std::find_if(actions.begin(), actions.end(),
                                   [&](const ApiAction& one) { return one.name == name; });
  REQUIRE(action != actions.end());
  const std::string method = action->method;
  ApiRequest request{services, caller, {}, {}, {}};
  for (const auto& member : members) {
    const std::string key(member.key());
    if (absl::StrContains(action->uri, "{" + key + "}")) {
      request.path[key] = AsText(member.value());
    } else if (method == "GET" || method == "DELETE") {
      AddToQuery(key, member.value(), &request);
    } else {
      request.body[key] = member.value();
    }
  }
  return action->run(request);
}

json::object EfsFixture::Ok(const std::string& action, const json::object& members, int status) {
  const ApiResult result = Run(action, members);
  if (const auto* error = std::get_if<ApiError>(&result)) {
    FAIL(action << ": " << error->code << ": " << error->message);
  }
  const auto& reply = std::get<ApiReply>(result);
  CHECK(reply.status == status);
  return reply.body ? reply.body->as_object() : json::object();
}

ApiError EfsFixture::Error(const std::string& action, const json::object& members) {
  const ApiResult result = Run(action, members);
  const auto* error = std::get_if<ApiError>(&result);
  if (error == nullptr) FAIL(action << " succeeded");
  return *error;
}

std::string EfsFixture::CreateFileSystem(const std::string& token) {
  const std::string id =
      TextOf(Ok("CreateFileSystem", {{"CreationToken", token}}, 201), "FileSystemId");
  pb::EfsFileSystem file_system = FileSystem(id);
  file_system.set_state(pb::EFS_AVAILABLE);
  file_system.set_fs_id(metadata::testing::kFs);
  Put(file_system);
  return id;
}

std::string EfsFixture::CreateMountTarget(const std::string& file_system,
                                          const std::string& subnet) {
  return TextOf(Ok("CreateMountTarget", {{"FileSystemId", file_system}, {"SubnetId", subnet}}),
                "MountTargetId");
}

std::string EfsFixture::CreateAccessPoint(const std::string& file_system,
                                          const std::string& token) {
  return TextOf(Ok("CreateAccessPoint", {{"FileSystemId", file_system}, {"ClientToken", token}}),
                "AccessPointId");
}

pb::EfsFileSystem EfsFixture::FileSystem(const std::string& id) {
  pb::EfsFileSystem file_system;
  const auto record = records.Read(efs_keys::FileSystem(kAccount, id));
  REQUIRE(record.ok());
  REQUIRE(record->revision != 0);
  REQUIRE(file_system.ParseFromString(record->value));
  return file_system;
}

void EfsFixture::Put(const pb::EfsFileSystem& file_system) {
  REQUIRE(records
              .Change(metadata::RecordChange().Put(
                  efs_keys::FileSystem(file_system.account(), file_system.id()),
                  file_system.SerializeAsString()))
              .value());
}

bool EfsFixture::Exists(const std::string& key) { return records.Read(key)->revision != 0; }

size_t EfsFixture::Count(const std::string& prefix) {
  return records.List(prefix, "", 1'000)->records.size();
}

}  // namespace openefs::control
