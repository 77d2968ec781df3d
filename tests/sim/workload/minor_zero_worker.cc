#include "tests/sim/workload/minor_zero_worker.h"

#include <utility>

#include "common/limits.h"
#include "metadata/contract/replay_slots.h"

namespace openefs::sim {
namespace {

constexpr int64_t kAskAgain = 100 * kMs;

}  // namespace

std::string MinorZeroWorker::Address() const {
  return std::string(metadata::kReplayAddressBytes, static_cast<char>(owner_));
}

void MinorZeroWorker::Start() {
  pb::SegmentRequest request;
  request.set_group(domain_->group);
  pb::SetClientId* set = request.add_operations()->mutable_set_client_id();
  set->set_owner_id("client of owner " + std::to_string(owner_));
  set->set_address(Address());
  client_->Ask(std::move(request), [this](const pb::SegmentResponse& response) {
    ConfirmClient(response.results(0).exchange_id());
  });
}

void MinorZeroWorker::ConfirmClient(const pb::ExchangeIdResult& client) {
  pb::SegmentRequest request;
  request.set_group(domain_->group);
  pb::ConfirmClientId* confirm = request.add_operations()->mutable_confirm_client_id();
  confirm->set_client_id(client_id_ = client.client_id());
  confirm->set_verifier(client.verifier());
  client_->Ask(std::move(request), [this](const pb::SegmentResponse& response) {
    // A second copy of SETCLIENTID may have made the client anew.
    response.results(0).error() == pb::FS_OK ? Think() : Start();
  });
}

void MinorZeroWorker::Think() {
  done_ = finishes_;
  if (done_) return;
  env_->scheduler.After(env_->random.Exponential(env_->options.think_us * kUs),
                        [this] { Ask(Choose(), (*moments_)++); });
}

Op MinorZeroWorker::Choose() {
  Op op{.kind = OpKind::kOpen, .owner = owner_, .inode = held_.file.inode(), .finds = true};
  op.client = UINT8_MAX;  // its opens are not those of the host's session
  op.dir = static_cast<uint32_t>(env_->random.Below(2));
  op.name = static_cast<uint32_t>(env_->random.Below(static_cast<uint64_t>(env_->options.names)));
  if (op.inode != 0) op.kind = env_->random.Chance(500) ? OpKind::kClose : OpKind::kGetAttr;
  return op;
}

void MinorZeroWorker::Ask(const Op& op, uint64_t asked) {
  Send(MakeSegment(op, *domain_, held_), [this, op, asked](const pb::SegmentResponse& response) {
    const Outcome outcome = OutcomeOf(op, response);
    if (outcome.error == pb::FS_DELAY) {  // others hold delegations
      return env_->scheduler.After(kAskAgain, [this, op, asked] { Ask(op, asked); });
    }
    if (op.inode != 0 && IsLost(outcome.error)) return Forget(op.kind == OpKind::kClose);
    history_->push_back({op, outcome, asked, (*moments_)++});
    env_->counts.Add("operations of NFSv4.0 answered");
    UpdateHeld(op, response, &held_);
    response.results().rbegin()->open().confirm() ? ConfirmOpen() : Think();
  });
}

void MinorZeroWorker::ConfirmOpen() {
  pb::SegmentRequest request;
  request.set_group(domain_->group);
  *request.add_operations()->mutable_put_file()->mutable_file() = held_.file;
  *request.add_operations()->mutable_open_confirm()->mutable_stateid() = held_.open;
  Send(std::move(request), [this](const pb::SegmentResponse& response) {
    const pb::OperationResult& result = *response.results().rbegin();
    if (IsLost(result.error())) return Forget(/*was_counted=*/true);
    if (result.error() != pb::FS_OK) throw Violation("not confirmed: " + result.ShortDebugString());
    held_.open = result.stateid();
    Think();
  });
}

bool MinorZeroWorker::IsLost(pb::FsError error) const {
  return env_->options.amnesia != 0 && (error == pb::FS_BAD_STATEID || error == pb::FS_STALE);
}

// RFC 7530 9.1.7: the request that hears so does not count.
void MinorZeroWorker::Forget(bool was_counted) {
  env_->counts.Add("opens of NFSv4.0 lost with all their holders' memory");
  if (was_counted) --seqid_;
  held_ = {};
  Think();
}

void MinorZeroWorker::Send(pb::SegmentRequest request, NfsClient::Answered done) {
  request.mutable_slot()->set_session_id(Address());
  request.mutable_slot()->set_sequence_id(++xid_);
  request.mutable_slot()->set_slot(xid_ % kReplaySlots);
  request.mutable_slot()->set_checksum(xid_);
  pb::Operation& last = *request.mutable_operations()->rbegin();
  if (!last.has_get_attr()) last.mutable_sequence()->set_seqid(++seqid_);
  if (last.has_open()) last.mutable_open()->mutable_owner()->set_client_id(client_id_);
  client_->Ask(std::move(request), std::move(done));
}

}  // namespace openefs::sim
