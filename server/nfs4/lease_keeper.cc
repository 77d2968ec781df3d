#include "server/nfs4/lease_keeper.h"

#include <algorithm>
#include <boost/asio/awaitable.hpp>
#include <utility>
#include <vector>

#include <map>
#include "absl/status/statusor.h"
#include "metadata/client/metadata_client.h"
#include "server/nfs4/find_session.h"
#include "server/nfs4/rounds.h"
#include "server/nfs4/session_table.h"
#include "server/rpc/await.h"

namespace openefs::nfs4 {
namespace {

using boost::asio::awaitable;
using Sessions = std::vector<std::shared_ptr<Session>>;
using Response = absl::StatusOr<std::unique_ptr<pb::SegmentResponse>>;

// In one segment: large enough to be cheap, small enough not to hold up others.
constexpr size_t kClientsPerReport = 1000;
constexpr size_t kSessionsPerQuestion = 64;

// A leader extends the leases behind a front-end that it does not hear. So reports go on, without
// clients, until the lease of the last client must have ended (metadata/service/lease_table.h).
constexpr int64_t kRoundsAfterLastUse = 2 * LeaseKeeper::kRoundsPerLease;
using RoundsLeft = std::map<FileSystemId, int64_t>;

awaitable<Response> Execute(Services& services, GroupId group,
                            std::unique_ptr<pb::SegmentRequest> request) {
  request->set_group(group);
  co_return co_await rpc::Await<Response>(
      [&](auto done) { services.metadata().Execute(std::move(request), std::move(done)); });
}

awaitable<void> RenewLeases(Services& services, GroupId group, Sessions used) {
  std::vector<uint64_t> clients;
  for (const auto& session : used) clients.push_back(session->client_id);
  std::sort(clients.begin(), clients.end());
  clients.erase(std::unique(clients.begin(), clients.end()), clients.end());
  for (size_t begin = 0; begin < clients.size(); begin += kClientsPerReport) {
    const size_t end = std::min(clients.size(), begin + kClientsPerReport);
    auto request = std::make_unique<pb::SegmentRequest>();
    auto& ids = *request->add_operations()->mutable_renew_leases()->mutable_client_ids();
    ids.Assign(clients.begin() + static_cast<ptrdiff_t>(begin),
               clients.begin() + static_cast<ptrdiff_t>(end));
    // A report that fails is made up for by the next one.
    (void)co_await Execute(services, group, std::move(request));
  }
}

awaitable<void> ReportNoClients(Services& services, GroupId group) {
  auto request = std::make_unique<pb::SegmentRequest>();
  request->add_operations()->mutable_renew_leases();
  (void)co_await Execute(services, group, std::move(request));
}

// Asks about sessions[begin] and on. Returns how many were answered for: the metadata stops at the
// first that is gone.
awaitable<size_t> AskAboutSessions(Services& services, GroupId group, const Sessions& sessions,
                                   size_t begin) {
  const size_t end = std::min(sessions.size(), begin + kSessionsPerQuestion);
  auto request = std::make_unique<pb::SegmentRequest>();
  for (size_t i = begin; i < end; ++i) {
    request->add_operations()->mutable_get_session()->set_session_id(sessions[i]->id);
  }
  const Response response = co_await Execute(services, group, std::move(request));
  if (!response.ok()) co_return 0;
  const auto& results = (*response)->results();
  const size_t answered = std::min(end - begin, static_cast<size_t>(results.size()));
  for (size_t i = 0; i < answered; ++i) {
    const pb::OperationResult& result = results[static_cast<int>(i)];
    const std::shared_ptr<Session>& session = sessions[begin + i];
    if (result.error() == pb::FS_OK) NoteSession(services, session, result.session());
    // The session may have migrated with its file system, so the group that has that now decides.
    if (result.error() == pb::FS_BADSESSION) (void)co_await CheckSession(services, session);
  }
  co_return answered;
}

awaitable<void> DropGoneSessions(Services& services, GroupId group, Sessions used) {
  for (size_t begin = 0; begin < used.size();) {
    const size_t answered = co_await AskAboutSessions(services, group, used, begin);
    if (answered == 0) co_return;  // no quorum now: the next round asks again
    begin += answered;
  }
}

void RunRound(Services& services, Rounds& rounds, RoundsLeft& left) {
  std::map<GroupId, Sessions> used;
  for (auto& session : services.sessions().TakeUsed()) {
    used[services.metadata().GroupOf(session->fs_id)].push_back(session);
    left[session->fs_id] = kRoundsAfterLastUse;
  }
  for (const FileSystemId fs_id : services.sessions().TakeMinorZeroUses()) {
    left[fs_id] = kRoundsAfterLastUse;
  }
  for (auto& [fs_id, count] : left) {
    used.try_emplace(services.metadata().GroupOf(fs_id));
    --count;
  }
  std::erase_if(left, [](const auto& each) { return each.second == 0; });
  for (const auto& [group, sessions] : used) {
    if (sessions.empty()) {
      rounds.Spawn(ReportNoClients(services, group));
      continue;
    }
    rounds.Spawn(RenewLeases(services, group, sessions));
    rounds.SpawnFor(group, DropGoneSessions(services, group, sessions));
  }
  services.sessions().EvictIdle(services.lease_ms());
}

}  // namespace

LeaseKeeper::LeaseKeeper(Services* services, rpc::IoPool* io)
    : rounds_(std::make_unique<Rounds>(io->at(0),
                                       std::max<int64_t>(1, services->lease_ms() / kRoundsPerLease),
                                       [services, left = RoundsLeft()](Rounds& rounds) mutable {
                                         RunRound(*services, rounds, left);
                                       })) {}

LeaseKeeper::~LeaseKeeper() = default;

void LeaseKeeper::Stop() { rounds_->Stop(); }

}  // namespace openefs::nfs4
