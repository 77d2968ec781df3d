#include "server/nfs4/rights_recaller.h"

#include <algorithm>
#include <boost/asio/awaitable.hpp>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "common/limits.h"
#include "metadata/client/metadata_client.h"
#include "server/nfs4/call_client.h"
#include "server/nfs4/find_session.h"
#include "server/nfs4/rounds.h"
#include "server/nfs4/session_table.h"
#include "server/rpc/await.h"

namespace openefs::nfs4 {
namespace {

using HeldDelegations = std::vector<pb::RecallsResult::Recall>;

// A change of rights has to reach clients within two seconds.
constexpr int64_t kCompareRightsMs = 200;

// A client that keeps a delegation is called again, ever more rarely. One that may not mount any
// more cannot give it back.
constexpr int64_t kFirstRightsPauseMs = 500;
constexpr int64_t kLongestRightsPauseMs = 300'000;

// Clients whose delegations are listed at once. One upload can concern all clients.
constexpr int kMostListings = 512;

// Nothing: the metadata does not answer.
boost::asio::awaitable<std::optional<HeldDelegations>> ListHeldDelegations(Services& services,
                                                                           const Session& session,
                                                                           bool only_private) {
  using Listed = absl::StatusOr<std::unique_ptr<pb::SegmentResponse>>;
  HeldDelegations held;
  for (;;) {
    auto request = std::make_unique<pb::SegmentRequest>();
    request->set_group(services.metadata().GroupOf(session.fs_id));
    pb::ListRecalls& list = *request->add_operations()->mutable_list_recalls();
    list.set_held_by(session.client_id);
    list.set_only_private(only_private);
    list.set_after_id(held.empty() ? 0 : held.back().id());
    const Listed listed = co_await rpc::Await<Listed>(
        [&](auto done) { services.metadata().Execute(std::move(request), std::move(done)); });
    if (!listed.ok() || (*listed)->results_size() != 1) co_return std::nullopt;
    if ((*listed)->results(0).error() != pb::FS_OK) co_return std::nullopt;
    const auto& page = (*listed)->results(0).recalls().recalls();
    // A leader of release 0.3.0 answers with the logged recalls of all clients.
    if (!page.empty() && page[0].until_ms() != 0) co_return std::nullopt;
    held.insert(held.end(), page.begin(), page.end());
    if (page.size() < kMaxListedRecalls) co_return held;
  }
}

}  // namespace

struct RightsRecaller::Impl {
  // What a client has to give back since the last change of its rights.
  struct Debt {
    bool only_private = true;
    std::optional<std::vector<uint64_t>> ids;  // ascending; unset until they have been listed
    int64_t due_ms = 0;
    int64_t pause_ms = kFirstRightsPauseMs;
  };

  struct Holder {
    std::shared_ptr<const Arrival> arrival;
    uint64_t exports_version = 0;
    std::shared_ptr<const Export> exported;  // of those two; null: nothing
    std::shared_ptr<Debt> debt;
  };

  Impl(Services* s, const ExportSource* e, boost::asio::io_context& io)
      : services(s), exports(e), rounds(io, kCompareRightsMs, [this](Rounds&) { RunRound(); }) {}

  void RunRound() {
    auto before = std::exchange(holders, {});
    for (std::shared_ptr<Session>& session : services->sessions().Holders()) {
      Holder& holder = holders[session->client_id] = std::move(before[session->client_id]);
      CompareRights(*session, holder);
      if (holder.debt == nullptr || services->clock().MonotonicMs() < holder.debt->due_ms) continue;
      if (!session->back->up()) {
        AskForPathOnce(*session);
      } else if (listings < kMostListings) {
        ++listings;
        holder.debt->due_ms = INT64_MAX;
        rounds.Spawn(Collect(std::move(session), holder.debt));
      }
    }
  }

  void CompareRights(Session& session, Holder& holder) const {
    const std::shared_ptr<const Arrival> arrival = session.granted.arrival();
    if (arrival == nullptr) return;
    const uint64_t version = exports->version();
    if (holder.arrival != arrival || holder.exports_version != version) {
      holder.arrival = arrival;
      holder.exports_version = version;
      holder.exported = exports->Find(*arrival);
    }
    const ReadRights rights =
        holder.exported == nullptr ? ReadRights() : holder.exported->read_rights();
    if (!session.granted.ChangeTo(rights)) return;
    holder.debt = std::make_shared<Debt>();
    holder.debt->only_private = rights.may_mount;
  }

  // Leaves the debt due again, unless it is paid.
  boost::asio::awaitable<void> Collect(std::shared_ptr<Session> session,
                                       std::shared_ptr<Debt> debt) {
    const std::optional<HeldDelegations> held =
        co_await ListHeldDelegations(*services, *session, debt->only_private);
    --listings;
    const int64_t now_ms = services->clock().MonotonicMs();
    if (!held.has_value()) {
      debt->due_ms = now_ms + kFirstRightsPauseMs;
      co_return;
    }
    std::vector<uint64_t> owed;
    for (const pb::RecallsResult::Recall& delegation : *held) {
      if (debt->ids && !std::ranges::binary_search(*debt->ids, delegation.id())) continue;
      owed.push_back(delegation.id());
      if (QueueRecall(*services, *session, delegation)) {
        rounds.Spawn(CallClient(*services, session));
      }
    }
    if (!owed.empty()) debt->due_ms = now_ms + debt->pause_ms;
    debt->pause_ms = std::min(2 * debt->pause_ms, kLongestRightsPauseMs);
    debt->ids = std::move(owed);
  }

  Services* const services;
  const ExportSource* const exports;

  // On the io thread only.
  absl::flat_hash_map<uint64_t, Holder> holders;  // by client
  int listings = 0;

  Rounds rounds;  // last: it uses the rest
};

RightsRecaller::RightsRecaller(Services* services, const ExportSource* exports, rpc::IoPool* io)
    : impl_(std::make_unique<Impl>(services, exports, io->at(0))) {}

RightsRecaller::~RightsRecaller() = default;

void RightsRecaller::Stop() { impl_->rounds.Stop(); }

}  // namespace openefs::nfs4
