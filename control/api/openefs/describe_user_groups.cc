#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "control/api/efs/errors.h"
#include "control/api/openefs/actions.h"
#include "control/api/openefs/owners.h"
#include "proto/home_directories.pb.h"
#include "proto/home_directory_keys.h"

namespace openefs::control::api {
namespace {

// With the most groups, a page has 2 MiB.
constexpr int64_t kGroupUsersPerPage = 200;

}  // namespace

ApiResult DescribeUserGroups(const efs::Call& call) {
  const efs::Input& input = call.input;
  const std::string& account = call.caller.account;
  uint32_t uid = 0;
  if (input.Has("NextToken") && !absl::SimpleAtoi(input.Text("NextToken"), &uid))
    return efs::BadRequest("NextToken must be one that DescribeUserGroups has returned.");
  const std::string all = home_directory_keys::UserGroupsIn(account);
  // A whole key is the prefix of no other.
  const std::string prefix =
      input.Has("Uid")
          ? home_directory_keys::UserGroups(account, static_cast<uint32_t>(input.Number("Uid")))
          : all;
  const int64_t wanted = input.Has("MaxResults") ? input.Number("MaxResults") : kGroupUsersPerPage;
  const metadata::RecordStore::Page page = call.records.List(
      prefix, input.Has("NextToken") ? home_directory_keys::UserGroups(account, uid) : "",
      static_cast<uint32_t>(std::min(wanted, kGroupUsersPerPage)));
  boost::json::array users;
  OwnerMembers owners(call);
  for (const metadata::Record& record : page.records) {
    pb::UserGroups user;
    // A damaged record grants nothing, and an upload replaces it.
    if (!user.ParseFromString(record.value)) user.Clear();
    if (!absl::SimpleAtoi(record.key.substr(all.size()), &uid)) continue;
    boost::json::object item;
    owners.AddUser(uid, item);
    item["Gids"] = boost::json::array(user.gids().begin(), user.gids().end());
    users.push_back(std::move(item));
  }
  const auto table =
      call.records.Find<pb::UserGroupTable>(home_directory_keys::UserGroupTable(account))
          .value_or(pb::UserGroupTable());
  boost::json::object body = {{"NumberOfUsers", table.users()}};
  if (table.uploaded_ms() != 0)
    body["UploadTime"] = static_cast<double>(table.uploaded_ms()) / 1'000;
  body["Users"] = std::move(users);
  if (!page.end) body["NextToken"] = absl::StrCat(uid);
  return efs::Reply(200, std::move(body));
}

}  // namespace openefs::control::api
