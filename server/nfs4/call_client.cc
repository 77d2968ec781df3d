#include "server/nfs4/call_client.h"

#include <array>
#include <cstddef>
#include <optional>
#include <utility>
#include <variant>

#include "common/metrics/metrics.h"
#include "server/nfs4/find_session.h"

namespace openefs::nfs4 {
namespace {

// By BackChannel::Outcome.
using CallbackCounters = std::array<metrics::Counter*, 3>;

CallbackCounters MakeCallbackCounters(const char* name, const char* help) {
  const auto counter = [&](const char* outcome) {
    return &metrics::GetCounter(name, help, {{"outcome", outcome}});
  };
  return {counter("told"), counter("refused"), counter("unanswered")};
}

void CountCallback(bool is_recall, BackChannel::Outcome outcome) {
  static const CallbackCounters kRecalls =
      MakeCallbackCounters("openefs_nfs_recalls_total", "Delegation recalls sent to clients");
  static const CallbackCounters kNotices = MakeCallbackCounters(
      "openefs_nfs_lock_notices_total", "Notices to waiting clients that a lock is free");
  (is_recall ? kRecalls : kNotices).at(static_cast<size_t>(outcome))->Add();
}

}  // namespace

boost::asio::awaitable<void> CallClient(Services& services, std::shared_ptr<Session> session) {
  BackChannel& back = *session->back;
  while (std::optional<Callback> callback = back.Next()) {
    const RecalledDelegation* const recalled = std::get_if<RecalledDelegation>(&*callback);
    const bool is_recall = recalled != nullptr;
    if (!back.has_slot() && !co_await TakeCallbackSlot(services, *session)) {
      if (is_recall) back.Forget(recalled->id);  // it comes again when all are asked for
      continue;
    }
    CountCallback(is_recall, co_await back.Call(session->id, *std::move(callback)));
  }
}

bool QueueRecall(Services& services, Session& session, const pb::RecallsResult::Recall& recall) {
  const FileHandleCodec::Bytes handle =
      services.handles().Encode(recall.file(), session.handle_realm);
  return session.back->Add(
      {recall.id(), recall.stateid(), std::string(handle.data(), handle.size())},
      services.clock().MonotonicMs());
}

}  // namespace openefs::nfs4
