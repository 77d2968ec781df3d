#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/front_ends.h"
#include "control/api/efs/resources.h"
#include "control/api/openefs/actions.h"
#include "control/api/openefs/front_ends.h"
#include "control/resources/metadata_error.h"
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
    ReadTargets({targets.begin(), targets.end()});
    const std::string first = call.records.FindText(efs_keys::FirstFileSystem());
    if (first.empty()) return;
    first_ = call.records.Find<pb::EfsFileSystem>(efs_keys::FileSystem(call.caller.account, first));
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
  void ReadTargets(const std::vector<std::string>& ids) {
    for (size_t i = 0; i < ids.size(); i += kReadAtOnce) {
      std::vector<std::string> keys;
      for (size_t k = i; k < std::min(i + kReadAtOnce, ids.size()); ++k) {
        keys.push_back(efs_keys::MountTarget(call_.caller.account, ids[k]));
      }
      for (const metadata::Record& record : call_.records.Look(keys)) {
        const auto target = call_.records.Parse<pb::EfsMountTarget>(record);
        if (target) by_target_[target->id()] = target->file_system();
      }
    }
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
