#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/front_ends.h"
#include "control/api/efs/access_checks.h"
#include "control/api/efs/resources.h"
#include "control/api/openefs/actions.h"
#include "control/api/openefs/front_ends.h"
#include "control/core/resources/metadata_error.h"
#include "proto/efs_keys.h"

namespace openefs::control::api {
namespace {

// A person looks at them.
constexpr size_t kMaxClients = 1'000;
constexpr size_t kReadAtOnce = 1'000;  // records, as the record store allows

// Tells to which file system of the caller's account a client is connected.
class OwnFileSystems {
 public:
  OwnFileSystems(const efs::Call& call, const pb::FrontEndsResult& known) : call_(call) {
    std::set<std::string> targets;
    for (const pb::FrontEnd& front_end : known.front_ends()) {
      for (const pb::ConnectedClient& client : front_end.clients()) {
        if (!client.mount_target().empty()) targets.insert(client.mount_target());
      }
    }
    std::set<std::string> named;
    for (const auto& target : ReadAll<pb::EfsMountTarget>(efs_keys::MountTarget, targets)) {
      by_target_[target.id()] = target.file_system();
      named.insert(target.file_system());
    }
    const std::string first = call.records.FindText(efs_keys::FirstFileSystem());
    if (!first.empty()) named.insert(first);
    std::set<std::string> allowed;
    for (const auto& found : ReadAll<pb::EfsFileSystem>(efs_keys::FileSystem, named)) {
      if (!efs::MayUse(call.caller, call.services.network, "openefs:DescribeClients", found)) {
        continue;
      }
      allowed.insert(found.id());
      if (found.id() == first) first_ = found;
    }
    std::erase_if(by_target_, [&](const auto& target) { return !allowed.contains(target.second); });
  }

  // Its id; empty: it is none of this account.
  std::string Find(const pb::ConnectedClient& client) const {
    if (client.mount_target().empty()) {
      return first_ && first_->fs_id() == client.fs_id() ? first_->id() : "";
    }
    const auto found = by_target_.find(client.mount_target());
    return found == by_target_.end() ? "" : found->second;
  }

 private:
  template <typename Message, typename KeyOf>
  std::vector<Message> ReadAll(KeyOf key_of, const std::set<std::string>& ids) const {
    std::vector<Message> all;
    for (auto id = ids.begin(); id != ids.end();) {
      std::vector<std::string> keys;
      while (id != ids.end() && keys.size() < kReadAtOnce) {
        keys.push_back(key_of(call_.caller.account, *id++));
      }
      for (const metadata::Record& record : call_.records.Look(keys)) {
        if (auto found = call_.records.Parse<Message>(record)) all.push_back(*std::move(found));
      }
    }
    return all;
  }

  const efs::Call& call_;
  std::map<std::string, std::string> by_target_;
  std::optional<pb::EfsFileSystem> first_;
};

boost::json::object Describe(const pb::ConnectedClient& client, const std::string& file_system,
                             const std::string& zone) {
  boost::json::object described = {{"IpAddress", client.address()},
                                   {"FileSystemId", file_system},
                                   {"AvailabilityZoneName", zone},
                                   {"Encrypted", client.secure()}};
  const auto add = [&described](const char* name, const std::string& value) {
    if (!value.empty()) described[name] = value;
  };
  add("MountTargetId", client.mount_target());
  add("AccessPointId", client.access_point());
  add("Principal", client.principal());
  return described;
}

// Front-ends tell of clients only some seconds after somebody has looked first, and never of more
// than so many.
bool HasToldAll(const pb::FrontEnd& front_end) {
  const auto told = static_cast<size_t>(front_end.clients_size());
  return told > 0 ? told < kMaxToldClients : front_end.load().connections() == 0;
}

}  // namespace

// Who is connected to the file systems of the caller's account, or to one of them.
ApiResult DescribeClients(const efs::Call& call) {
  const auto known = ListFrontEnds(call.services);
  if (!known.ok()) return ErrorOf(known.status());
  const OwnFileSystems own(call, *known);
  const std::string wanted = efs::IdOf(call, call.input.Text("FileSystemId"));
  boost::json::array clients;
  bool complete = known->complete();
  bool more = false;
  for (const pb::FrontEnd& front_end : known->front_ends()) {
    complete = complete && HasToldAll(front_end);
    for (const pb::ConnectedClient& client : front_end.clients()) {
      const std::string id = own.Find(client);
      if (id.empty() || (!wanted.empty() && wanted != id)) continue;
      more = clients.size() >= kMaxClients;
      if (!more) clients.push_back(Describe(client, id, front_end.az()));
    }
  }
  return efs::Reply(200, {{"Complete", complete}, {"More", more}, {"Clients", std::move(clients)}});
}

}  // namespace openefs::control::api
