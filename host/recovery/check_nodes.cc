#include "host/recovery/check_nodes.h"

#include <future>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/backoff.h"
#include "common/stop_signal.h"

namespace openefs {
namespace {

constexpr int64_t kCheckCallTimeoutMs = 5'000;
constexpr Backoff kCheckPolls(10, 500);
// A node that does not answer for so many questions in a row is given up.
constexpr int kMaxSilentPolls = 26;

using CheckResult = absl::StatusOr<pb::StoreCheckStatus>;

template <typename Reply>
absl::StatusOr<Reply> AskNode(calls::Caller& node, calls::Method method, std::string header) {
  auto promise = std::make_shared<std::promise<absl::StatusOr<calls::Message>>>();
  auto answer = promise->get_future();
  node.Call(
      method, {std::move(header), {}}, kCheckCallTimeoutMs,
      [promise](absl::StatusOr<calls::Message> reply) { promise->set_value(std::move(reply)); });
  const absl::StatusOr<calls::Message> message = answer.get();
  if (!message.ok()) return message.status();
  Reply reply;
  if (!reply.ParseFromString(message->header)) return absl::InternalError("malformed reply");
  return reply;
}

// `id` 0 begins a check.
CheckResult AskCheck(calls::Caller& node, GroupId group, uint64_t id) {
  pb::StoreCheckRequest request;
  request.set_group(group);
  request.set_id(id);
  return AskNode<pb::StoreCheckStatus>(node, calls::Method::kMetadataCheck,
                                       request.SerializeAsString());
}

CheckResult CheckReplica(calls::Caller& node, GroupId group) {
  CheckResult status = AskCheck(node, group, 0);
  if (!status.ok()) return status;
  const uint64_t id = status->id();
  int silent = 0;
  for (Backoff pause = kCheckPolls; !status.ok() || status->running();) {
    StopSignal().Sleep(pause.NextMs());
    status = AskCheck(node, group, id);
    if (status.ok()) {
      silent = 0;
    } else if (absl::IsNotFound(status.status()) || ++silent == kMaxSilentPolls) {
      return status;
    }
  }
  return status;
}

}  // namespace

void CheckMetadataNodes(const std::map<NodeId, calls::Caller*>& nodes, CheckListener listener) {
  std::vector<std::pair<std::string, std::future<CheckResult>>> results;
  std::vector<std::future<void>> threads;
  for (const auto& [id, node] : nodes) {
    std::vector<std::packaged_task<CheckResult()>> checks;
    const auto add = [&](std::string what, auto check) {
      results.emplace_back(std::move(what), checks.emplace_back(std::move(check)).get_future());
    };
    const auto status = AskNode<pb::MetadataNodeStatus>(*node, calls::Method::kMetadataStatus, "");
    if (status.ok()) {
      for (const auto& replica : status->groups()) {
        add(absl::StrCat("node ", id, " group ", replica.group()),
            [asked = node, group = replica.group()] { return CheckReplica(*asked, group); });
      }
    } else {
      add(absl::StrCat("node ", id), [error = status.status()] { return CheckResult(error); });
    }
    threads.push_back(std::async(std::launch::async, [own = std::move(checks)]() mutable {
      for (auto& check : own) check();
    }));
  }
  for (auto& [what, result] : results) listener(what, result.get());
}

}  // namespace openefs
