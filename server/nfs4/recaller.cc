#include "server/nfs4/recaller.h"

#include <array>
#include <boost/asio/awaitable.hpp>
#include <optional>
#include <utility>

#include <map>
#include "absl/status/statusor.h"
#include "common/limits.h"
#include "common/metrics/metrics.h"
#include "metadata/client/metadata_client.h"
#include "server/nfs4/find_session.h"
#include "server/nfs4/rounds.h"
#include "server/nfs4/session_table.h"
#include "server/rpc/await.h"

namespace openefs::nfs4 {
namespace {

using boost::asio::awaitable;
using Outcome = BackChannel::Outcome;
using Response = absl::StatusOr<std::unique_ptr<pb::SegmentResponse>>;

// In between only what is new is asked for. Once in a while everything: a client may have come here
// from another front-end, or not have answered.
constexpr int64_t kAskForAllMs = 1'000;

// Pages of recalls in one turn.
constexpr int kMostPages = 8;

void Count(Outcome outcome) {
  const auto counter = [](const char* name) {
    return &metrics::GetCounter("openefs_nfs_recalls_total", "Delegation recalls sent to clients",
                                {{"outcome", name}});
  };
  static const std::array<metrics::Counter*, 3> kCounters = {counter("told"), counter("refused"),
                                                             counter("unanswered")};
  kCounters.at(static_cast<size_t>(outcome))->Add();
}

awaitable<std::optional<pb::RecallsResult>> AskForRecalls(Services& services, GroupId group,
                                                          pb::ListRecalls question) {
  auto request = std::make_unique<pb::SegmentRequest>();
  request->set_group(group);
  *request->add_operations()->mutable_list_recalls() = std::move(question);
  Response response = co_await rpc::Await<Response>(
      [&](auto done) { services.metadata().Execute(std::move(request), std::move(done)); });
  if (!response.ok() || (*response)->results_size() != 1) co_return std::nullopt;
  co_return std::move(*(*response)->mutable_results(0)->mutable_recalls());
}

// Tells the client of a session, one by one, until there is nothing more to tell.
awaitable<void> CallClient(Services& services, std::shared_ptr<Session> session) {
  BackChannel& back = *session->back;
  while (std::optional<RecalledDelegation> recalled = back.Next()) {
    if (!back.has_slot() && !co_await TakeCallbackSlot(services, *session)) {
      back.Forget(recalled->id);  // it comes again when all are asked for
      continue;
    }
    Count(co_await back.Recall(session->id, *std::move(recalled)));
  }
}

}  // namespace

struct Recaller::Impl {
  struct Position {
    int64_t ask_for_all_ms = 0;
    pb::ListRecalls seen;  // up to there
  };

  Impl(Services* s, boost::asio::io_context& io)
      : services(s), rounds(io, kIntervalMs, [this](Rounds&) { RunRound(); }) {}

  void RunRound() {
    std::set<GroupId> groups;
    for (const FileSystemId fs_id : services->sessions().FileSystemsOfHolders()) {
      groups.insert(services->metadata().GroupOf(fs_id));
    }
    for (const GroupId group : groups) rounds.SpawnFor(group, Look(group));
  }

  awaitable<void> Look(GroupId group) {
    int64_t& ask_for_all_ms = positions[group].ask_for_all_ms;
    pb::ListRecalls& seen = positions[group].seen;
    const int64_t now_ms = services->clock().MonotonicMs();
    if (now_ms >= ask_for_all_ms) {
      ask_for_all_ms = now_ms + kAskForAllMs;
      seen.Clear();
    }
    for (int page = 0; page < kMostPages; ++page) {
      const std::optional<pb::RecallsResult> answer =
          co_await AskForRecalls(*services, group, seen);
      if (!answer.has_value()) co_return;  // the next turn asks again
      for (const pb::RecallsResult::Recall& recall : answer->recalls()) Take(recall, seen);
      if (answer->recalls_size() < kMaxListedRecalls) co_return;
    }
  }

  void Take(const pb::RecallsResult::Recall& recall, pb::ListRecalls& seen) {
    seen.set_after_ms(recall.until_ms());
    seen.set_after_id(recall.id());
    std::shared_ptr<Session> session = services->sessions().FindHolder(recall.client_id());
    if (session == nullptr) return;
    if (!session->back->up()) {
      // Another front-end may call the client. If the recall comes again, none does.
      if (session->missed_recall.exchange(true)) session->misses_path = true;
      return;
    }
    session->missed_recall = false;
    const FileHandleCodec::Bytes handle =
        services->handles().Encode(recall.file(), session->handle_realm);
    const bool begins = session->back->Add(
        {recall.id(), recall.stateid(), std::string(handle.data(), handle.size())},
        services->clock().MonotonicMs());
    if (begins) rounds.Spawn(CallClient(*services, std::move(session)));
  }

  Services* const services;
  std::map<GroupId, Position> positions;  // on the io thread only
  Rounds rounds;                          // last: it uses the rest
};

Recaller::Recaller(Services* services, rpc::IoPool* io)
    : impl_(std::make_unique<Impl>(services, io->at(0))) {}

Recaller::~Recaller() = default;

void Recaller::Stop() { impl_->rounds.Stop(); }

}  // namespace openefs::nfs4
