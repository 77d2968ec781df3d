// The vault of a metadata node, from another process. control/cluster/keys/vault_service.cc is the
// other side.
#include <atomic>
#include <utility>

#include "common/calls/channel.h"
#include "metadata/secrets/vault.h"

namespace openefs::metadata {
namespace {

// Longer than an election. A node that is cut off from the others would wait for much longer.
constexpr int64_t kAnswerMs = 3'000;

absl::StatusOr<pb::VaultReply> AskNode(calls::Channel& node, const std::string& request,
                                       const std::shared_ptr<StopSignal>& signal) {
  using Answer = absl::StatusOr<calls::Message>;
  if (signal->Stopped()) return absl::CancelledError("stopping");
  const Answer answer = StopSignal::Wait<Answer>(signal, [&](auto done) {
    node.Call(calls::Method::kVault, {request, {}}, kAnswerMs, std::move(done));
  });
  if (!answer.ok()) return answer.status();
  pb::VaultReply reply;
  if (reply.ParseFromString(answer->header)) return reply;
  return absl::InternalError("the vault's answer is malformed");
}

class RemoteVault final : public Vault {
 public:
  explicit RemoteVault(MetadataChannels nodes) : nodes_(std::move(nodes)) {}

  absl::StatusOr<pb::VaultReply> Ask(const pb::VaultRequest& request,
                                     const std::shared_ptr<StopSignal>& signal) override {
    const std::vector<std::shared_ptr<calls::Channel>> nodes = nodes_();
    const std::string bytes = request.SerializeAsString();
    absl::Status failure = absl::UnavailableError("no metadata node is known");
    for (size_t i = 0, first = last_good_; i < nodes.size(); ++i) {
      const size_t at = (first + i) % nodes.size();
      absl::StatusOr<pb::VaultReply> reply = AskNode(*nodes[at], bytes, signal);
      if (reply.ok()) last_good_ = at;
      if (reply.ok() || absl::IsDataLoss(reply.status())) return reply;
      failure = reply.status();
    }
    // A node that lacks the root key does not speak for those that were silent.
    return absl::UnavailableError(failure.message());
  }

 private:
  const MetadataChannels nodes_;
  std::atomic<size_t> last_good_ = 0;
};

}  // namespace

VaultPtr MakeRemoteVault(MetadataChannels nodes) {
  return std::make_shared<RemoteVault>(std::move(nodes));
}

}  // namespace openefs::metadata
