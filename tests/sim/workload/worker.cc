#include "tests/sim/workload/worker.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace openefs::sim {
namespace {

constexpr uint32_t kPermissions = 0777;
constexpr int64_t kAskAgain = 100 * kMs;

}  // namespace

void Worker::Think() {
  if (left_ == 0) {
    done_ = true;
    return;
  }
  if (left_ > 0) --left_;
  thinks_ = true;
  env_->scheduler.After(env_->random.Exponential(env_->options.think_us * kUs), [this] { Next(); });
}

void Worker::Next() {
  thinks_ = false;
  const Op op = Choose();
  const bool by_handle = op.inode != 0;
  const size_t domain = by_handle ? held_domain_ : mine_[env_->random.Below(mine_.size())];
  Ask(op, domain, histories_->moments++);
}

void Worker::Ask(const Op& op, size_t domain, uint64_t asked) {
  pb::SegmentRequest request = MakeSegment(op, (*domains_)[domain], held_);
  client_->UseSlot(slot_, sequence_id_++, &request);
  env_->counts.Add("operations asked");
  client_->Ask(std::move(request), [this, op, domain, asked](const auto& response) {
    if (OutcomeOf(op, response).error == pb::FS_DELAY) return AskLater(op, domain, asked);
    if (IsLost(op, response)) return Forget();
    Record(op, domain, asked, response);
  });
}

bool Worker::IsLost(const Op& op, const pb::SegmentResponse& response) const {
  const pb::FsError error = OutcomeOf(op, response).error;
  return env_->options.amnesia != 0 && op.inode != 0 && !held_.locked &&
         (error == pb::FS_BAD_STATEID || error == pb::FS_STALE);
}

// The model keeps the open. That does no harm, since nobody asks about it any more.
void Worker::Forget() {
  env_->counts.Add("opens lost with all their holders' memory");
  held_ = {};
  Think();
}

// Others hold delegations of the file, or a blob was too old: the front-end then makes another one
// of the same bytes.
void Worker::AskLater(Op op, size_t domain, uint64_t asked) {
  env_->counts.Add(op.blob_ms != 0 ? "blobs put off" : "changes put off");
  env_->scheduler.After(kAskAgain, [this, op, domain, asked]() mutable {
    // The refused blob is being collected, so the next one needs another id, also while the time
    // stands still.
    if (op.blob_ms != 0) op.blob_ms = std::max(env_->cluster_time_ms(), op.blob_ms + 1);
    Ask(op, domain, asked);
  });
}

void Worker::Record(const Op& op, size_t domain, uint64_t asked,
                    const pb::SegmentResponse& response) {
  Operation operation{op, OutcomeOf(op, response), asked, histories_->moments++};
  env_->scheduler.Note(operation.outcome.inode << 8 | operation.outcome.error);
  if (op.kind == OpKind::kOpen && operation.outcome.error == pb::FS_OK) held_domain_ = domain;
  if (operation.outcome.error == pb::FS_SHARE_DENIED) env_->counts.Add("denials met");
  histories_->of_domain[domain].push_back(std::move(operation));
  env_->counts.Add("operations answered");
  UpdateHeld(op, response, &held_);
  Think();
}

Op Worker::Choose() {
  SimRandom& random = env_->random;
  Op op;
  const auto names = static_cast<uint64_t>(env_->options.names);
  op.dir = static_cast<uint32_t>(random.Below(2));
  op.name = static_cast<uint32_t>(random.Below(names));
  op.to_dir = static_cast<uint32_t>(random.Below(2));
  op.to_name = static_cast<uint32_t>(random.Below(names));
  op.owner = owner_;
  op.exclusive = random.Chance(500);
  const bool opens = env_->options.opens != 0 && random.Chance(env_->options.opens);
  op.exclusive = op.exclusive && !opens;
  // A late copy of an OPEN whose step was lost runs again, and must not make the file anew.
  op.finds = env_->options.amnesia != 0 && !op.exclusive;
  // Where a CLOSE may be lost, nobody can tell whether a denial has to be granted.
  const int64_t denials = env_->options.amnesia == 0 ? env_->options.denials : 0;
  op.denies = denials != 0 && random.Chance(denials);
  if (opens) {
    op.inode = held_.file.inode();
    op.kind = op.inode == 0 ? OpKind::kOpen : OpKind::kClose;
    return op;
  }
  op.value = histories_->next_value++;
  if (held_.file.inode() != 0 && random.Chance(500)) return ChooseOnOpen(op);
  op.kind = random.Chance(env_->options.reads) ? ChooseRead() : ChooseMutation();
  if (op.kind == OpKind::kSetMode) op.value &= kPermissions;
  if (op.kind == OpKind::kWrite && random.Chance(500)) op.blob_ms = env_->cluster_time_ms();
  return op;
}

Op Worker::ChooseOnOpen(Op op) {
  op.inode = held_.file.inode();
  constexpr OpKind kKinds[] = {OpKind::kLock, OpKind::kClose, OpKind::kGetAttr, OpKind::kLock};
  op.kind = kKinds[env_->random.Below(std::size(kKinds))];
  if (op.kind == OpKind::kLock && held_.locked) op.kind = OpKind::kUnlock;
  if (env_->options.io_by_opens != 0 && env_->random.Chance(env_->options.io_by_opens)) {
    env_->counts.Add("reads and writes by opens");
    op.kind = env_->random.Chance(500) ? OpKind::kRead : OpKind::kWrite;
  }
  return op;
}

OpKind Worker::ChooseRead() {
  constexpr OpKind kKinds[] = {OpKind::kLookup, OpKind::kLookup, OpKind::kRead, OpKind::kReadDir};
  return kKinds[env_->random.Below(std::size(kKinds))];
}

OpKind Worker::ChooseMutation() {
  constexpr OpKind kKinds[] = {OpKind::kCreate, OpKind::kMkdir,  OpKind::kOpen,    OpKind::kOpen,
                               OpKind::kRemove, OpKind::kRemove, OpKind::kRemove,  OpKind::kRename,
                               OpKind::kRename, OpKind::kLink,   OpKind::kSetMode, OpKind::kWrite,
                               OpKind::kWrite};
  const OpKind kind = kKinds[env_->random.Below(std::size(kKinds))];
  // One open at a time.
  return kind == OpKind::kOpen && held_.file.inode() != 0 ? OpKind::kWrite : kind;
}

}  // namespace openefs::sim
