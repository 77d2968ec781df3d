#include "server/nfs4/recaller.h"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <chrono>
#include <set>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "absl/status/statusor.h"
#include "common/limits.h"
#include "metadata/client/metadata_client.h"
#include "server/nfs4/call_client.h"
#include "server/nfs4/rounds.h"
#include "server/nfs4/session_table.h"
#include "server/rpc/await.h"

namespace openefs::nfs4 {
namespace {

using boost::asio::awaitable;
using Response = absl::StatusOr<std::unique_ptr<pb::SegmentResponse>>;

// In between only what is new is asked for. Once in a while everything: a client may have come here
// from another front-end, or not have answered.
constexpr int64_t kAskForAllMs = 1'000;

// Between polls that fail, or that the leader does not hold. A writer may be waiting.
constexpr auto kRecallPollPause = std::chrono::milliseconds(50);
// How soon a file system is followed to another group.
constexpr int64_t kRegroupMs = 500;

// Pages of recalls in one turn.
constexpr int kMostPages = 8;

}  // namespace

struct Recaller::Impl {
  struct Position {
    int64_t ask_for_all_ms = 0;
    uint64_t poll_index = 0;
    pb::ListRecalls seen;                 // up to there
    absl::flat_hash_set<uint64_t> taken;  // since all were asked for
  };

  Impl(Services* s, boost::asio::io_context& io)
      : services(s), rounds(io, kRegroupMs, [this](Rounds&) { RunRound(); }) {
    services->sessions().WatchHolders([this] { rounds.Wake(); });
  }
  ~Impl() { services->sessions().WatchHolders(nullptr); }

  void RunRound() {
    groups.clear();
    for (const FileSystemId fs_id : services->sessions().FileSystemsOfHolders()) {
      groups.insert(services->metadata().GroupOf(fs_id));
    }
    for (const GroupId group : groups) rounds.SpawnFor(group, Follow(group));
  }

  awaitable<void> Follow(GroupId group) {
    boost::asio::steady_timer pause(co_await boost::asio::this_coro::executor);
    Position position;
    while (!rounds.stopping() && groups.contains(group)) {
      const int64_t now_ms = services->clock().MonotonicMs();
      if (now_ms >= position.ask_for_all_ms && !position.taken.empty()) position = Position();
      if (position.taken.empty()) position.ask_for_all_ms = now_ms + kAskForAllMs;
      co_await Look(group, position, static_cast<uint32_t>(position.ask_for_all_ms - now_ms));
      if (position.poll_index != 0) continue;
      pause.expires_after(kRecallPollPause);
      co_await pause.async_wait(boost::asio::use_awaitable);
    }
  }

  // Leaves a poll index only if it has seen all recalls.
  awaitable<void> Look(GroupId group, Position& position, uint32_t wait_ms) {
    uint64_t first_index = 0;
    for (int page = 0; page < kMostPages; ++page) {
      auto request = std::make_unique<pb::SegmentRequest>();
      request->set_group(group);
      request->set_wait_ms(wait_ms);
      request->set_poll_index(std::exchange(position.poll_index, 0));
      *request->add_operations()->mutable_list_recalls() = position.seen;
      const Response response = co_await rpc::Await<Response>(
          [&](auto done) { services->metadata().Execute(std::move(request), std::move(done)); });
      if (!response.ok() || (*response)->results_size() != 1) co_return;
      if (page == 0) first_index = (*response)->poll_index();
      // The first recall gets a whole interval before it is repeated.
      if (position.taken.empty()) {
        position.ask_for_all_ms = services->clock().MonotonicMs() + kAskForAllMs;
      }
      const auto& recalls = (*response)->results(0).recalls().recalls();
      for (const pb::RecallsResult::Recall& recall : recalls) Take(recall, position);
      if (recalls.size() >= kMaxListedRecalls) continue;
      position.seen.clear_after_id();  // a later recall of the same millisecond may have a lower id
      position.poll_index = first_index;
      co_return;
    }
  }

  void Take(const pb::RecallsResult::Recall& recall, Position& position) {
    position.seen.set_after_ms(recall.until_ms());
    position.seen.set_after_id(recall.id());
    if (!position.taken.insert(recall.id()).second) return;
    std::shared_ptr<Session> session = services->sessions().FindHolder(recall.client_id());
    if (session == nullptr) return;
    if (!session->back->up()) {
      // Another front-end may call the client. If the recall comes again, none does.
      if (session->missed_recall.exchange(true)) session->misses_path = true;
      return;
    }
    session->missed_recall = false;
    const bool begins = QueueRecall(*services, *session, recall);
    if (begins) rounds.Spawn(CallClient(*services, std::move(session)));
  }

  Services* const services;
  std::set<GroupId> groups;  // of the holders; on the io thread only
  Rounds rounds;             // last: it uses the rest
};

Recaller::Recaller(Services* services, rpc::IoPool* io)
    : impl_(std::make_unique<Impl>(services, io->at(0))) {}

Recaller::~Recaller() = default;

void Recaller::Stop() { impl_->rounds.Stop(); }

}  // namespace openefs::nfs4
