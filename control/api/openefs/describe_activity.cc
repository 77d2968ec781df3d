#include <cmath>
#include <map>
#include <set>
#include <vector>
#include "absl/strings/escaping.h"
#include "common/text.h"
#include "control/api/efs/access_checks.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"
#include "control/api/openefs/actions.h"
#include "control/api/openefs/front_ends.h"
#include "control/api/openefs/owners.h"
#include "control/core/records/system_client.h"
#include "control/core/resources/metadata_error.h"
#include "control/file_systems/metering/top_activity.h"
#include "proto/efs_keys.h"

namespace openefs::control::api {
namespace {

namespace json = boost::json;

// The record store reads so many records at once.
constexpr size_t kMaxActiveFileSystems = 1'000;

using Ids = std::map<FileSystemId, std::string>;

std::vector<pb::Activity> ActivitiesOf(const pb::FrontEndsResult& known, bool of_minutes) {
  std::vector<pb::Activity> all;
  for (const pb::FrontEnd& front_end : known.front_ends()) {
    const auto& told = of_minutes ? front_end.recent_activity() : front_end.activity();
    all.insert(all.end(), told.begin(), told.end());
  }
  return all;
}

// The keys that the wanted file systems have if they belong to the caller.
absl::StatusOr<std::vector<std::string>> KeysOfWanted(const efs::Call& call,
                                                      const std::vector<pb::Activity>& activities) {
  const std::string id = efs::IdOf(call, call.input.Text("FileSystemId"));
  if (!id.empty()) return std::vector{efs_keys::FileSystem(call.caller.account, id)};
  const auto cluster = GetClusterStateWithin(kApiPatienceMs, call.services.metadata);
  if (!cluster.ok()) return cluster.status();
  std::set<FileSystemId> active;
  for (const pb::Activity& activity : activities) active.insert(activity.fs_id());
  std::vector<std::string> keys;
  for (const pb::FileSystem& file_system : cluster->file_systems()) {
    if (!active.contains(file_system.fs_id()) || keys.size() == kMaxActiveFileSystems) continue;
    keys.push_back(efs_keys::FileSystem(call.caller.account, file_system.name()));
  }
  return keys;
}

Ids FindOwn(const efs::Call& call, const std::vector<std::string>& keys) {
  Ids ids;
  if (keys.empty()) return ids;
  for (const metadata::Record& record : call.records.Look(keys)) {
    const auto file_system = call.records.Parse<pb::EfsFileSystem>(record);
    if (file_system &&
        efs::MayUse(call.caller, call.services.network, "openefs:DescribeActivity", *file_system)) {
      ids[file_system->fs_id()] = file_system->id();
    }
  }
  return ids;
}

json::object DescribeLoad(const TopRow& row, const Ids& ids) {
  return {{"FileSystemId", ids.at(row.fs_id)},
          {"RequestsPerSecond", std::lround(row.requests)},
          {"MeteredBytesPerSecond", std::lround(row.metered_bytes)}};
}

json::object DescribeRequests(const TopRow& row, const Ids& ids) {
  const auto mean = [&](double us) {
    return row.requests > 0 ? std::lround(us / row.requests) : 0;
  };
  json::object client = DescribeLoad(row, ids);
  client["ReadBytesPerSecond"] = std::lround(row.read_bytes);
  client["WrittenBytesPerSecond"] = std::lround(row.written_bytes);
  client["RequestMicroseconds"] = mean(row.request_us);
  client["P99Microseconds"] = row.latencies.PercentileNs(0.99) / 1'000;
  client["WaitedMicroseconds"] = mean(row.waited_us);
  return client;
}

json::object DescribeClient(const TopRow& row, const Ids& ids) {
  json::object client = DescribeRequests(row, ids);
  client["IpAddress"] = row.name;
  if (!row.access_point.empty()) client["AccessPointId"] = row.access_point;
  return client;
}

// Clients choose the bytes of a path. Neither JSON nor a terminal may get all of them.
json::object DescribeDirectory(const TopRow& row, const Ids& ids) {
  json::object directory = DescribeLoad(row, ids);
  const bool is_plain = EscapeUnprintable(row.name) == row.name;
  if (!row.name.empty()) directory["Path"] = is_plain ? row.name : absl::CHexEscape(row.name);
  return directory;
}

json::object Describe(const efs::Call& call, const std::vector<pb::Activity>& own, const Ids& ids) {
  json::array clients;
  for (const TopRow& row : TopClients(own)) clients.push_back(DescribeClient(row, ids));
  json::array users;
  OwnerMembers owners(call);
  for (const TopRow& row : TopUsers(own))
    owners.AddUser(row.uid, users.emplace_back(DescribeRequests(row, ids)).as_object());
  json::array directories;
  for (const TopRow& row : TopDirectories(call.services.metadata, own)) {
    directories.push_back(DescribeDirectory(row, ids));
  }
  return {{"Clients", std::move(clients)},
          {"Users", std::move(users)},
          {"Directories", std::move(directories)}};
}

}  // namespace

// The busiest clients, users and directories of the caller's file systems, or of one of them.
// Front-ends begin to tell some seconds after the first request.
ApiResult DescribeActivity(const efs::Call& call) {
  const auto known = ListFrontEnds(call.services);
  if (!known.ok()) return ErrorOf(known.status());
  std::vector<pb::Activity> activities = ActivitiesOf(*known, call.input.Flag("LastMinutes"));
  const auto keys = KeysOfWanted(call, activities);
  if (!keys.ok()) return ErrorOf(keys.status());
  const Ids ids = FindOwn(call, *keys);
  const std::string wanted = call.input.Text("FileSystemId");
  if (ids.empty() && !wanted.empty()) return efs::FileSystemNotFound(wanted);
  std::erase_if(activities, [&](const pb::Activity& one) { return !ids.contains(one.fs_id()); });
  return efs::Reply(200, Describe(call, activities, ids));
}

}  // namespace openefs::control::api
