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
  done_ = left_ == 0 && held_.file.inode() == 0;
  if (done_) return;
  if (left_ == 0) {
    return Begin(
        {.kind = OpKind::kClose, .owner = owner_, .inode = held_.file.inode(), .user = user()}, 0);
  }
  if (left_ > 0) --left_;
  thinks_ = true;
  env_->scheduler.After(env_->random.Exponential(think_us() * kUs), [this, begun = begun_] {
    if (begun == begun_) Next();
  });
}

void Worker::Next() {
  const Op op = Choose();
  Begin(op, op.inode != 0 ? 0 : mine_[env_->random.Below(mine_.size())]);
}

void Worker::Begin(const Op& op, size_t domain) {
  thinks_ = false;
  ++begun_;
  began_ns_ = env_->scheduler.now_ns();
  began_restore_events_ = histories_->restore_events;
  began_expired_ = env_->ExpiredHolders();
  began_connection_ = client_->connection();
  if (op.inode != 0) {
    domain = op.inode == held_.file.inode() ? held_domain_ : known_.at(op.inode).domain;
  }
  Ask(op, domain, histories_->moments++);
}

void Worker::Ask(const Op& op, size_t domain, uint64_t asked) {
  const bool is_held = op.inode == 0 || op.inode == held_.file.inode();
  pb::SegmentRequest request = MakeSegment(
      op, (*domains_)[domain], is_held ? held_ : HeldOpen{.file = known_.at(op.inode).file});
  client_->UseSlot(slot_, sequence_id_++, &request);
  request.set_may_answer_early(env_->options.early_answers != 0);
  env_->counts.Add("operations asked");
  client_->Ask(std::move(request), [this, op, domain, asked](const auto& response) {
    if (OutcomeOf(op, response).error == pb::FS_DELAY) return AskLater(op, domain, asked);
    if (MissesSeqid(op, response)) return AskLater(op, domain, asked);
    if (IsHidden(op, response)) return Skip(op, response);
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

// A second copy of an OPEN that failed has succeeded. Linux then tries the next seqid.
bool Worker::MissesSeqid(const Op& op, const pb::SegmentResponse& response) {
  const pb::FsError error = OutcomeOf(op, response).error;
  if (op.kind == OpKind::kOpen && error != pb::FS_OK && op.inode != 0 && WasResent())
    ++held_.missed_seqids;
  if (error != pb::FS_OLD_STATEID || held_.missed_seqids == 0) return false;
  --held_.missed_seqids;
  held_.open.set_seqid(held_.open.seqid() + 1);
  return true;
}

// Clients read a snapshot while a restore runs, and a snapshot has no unlinked files.
bool Worker::IsHidden(const Op& op, const pb::SegmentResponse& response) const {
  const uint64_t events = histories_->restore_events;
  const bool beside_restore = events % 2 != 0 || events != began_restore_events_;
  return beside_restore && op.inode != 0 && OutcomeOf(op, response).error == pb::FS_STALE;
}

void Worker::Skip(const Op& op, const pb::SegmentResponse& response) {
  env_->counts.Add("handles that a restore hid");
  if (op.kind == OpKind::kClose) histories_->lost_opens = true;
  UpdateHeld(op, response, &held_);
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
  operation.op.client = static_cast<uint8_t>(client_->number());
  operation.op.may_have_stray_open = env_->options.early_answers != 0 || env_->options.amnesia != 0;
  // One front-end may have repeated a lost CLOSE before the copy through another one arrives.
  pb::FsError& error = operation.outcome.error;
  const bool may_be_repeated = env_->options.early_answers != 0 && op.kind == OpKind::kClose;
  if (may_be_repeated && !held_.locked && (error == pb::FS_BAD_STATEID || error == pb::FS_STALE))
    error = pb::FS_OK;
  env_->scheduler.Note(operation.outcome.inode << 8 | operation.outcome.error);
  CheckWait(op);
  NoteOpen(operation, domain);
  const bool succeeded = operation.outcome.error == pb::FS_OK;
  if (env_->options.readers != 0) NoteHandle(operation, {response.registers().current(), domain});
  if (operation.outcome.error == pb::FS_SHARE_DENIED) env_->counts.Add("denials met");
  histories_->of_domain[domain].push_back(std::move(operation));
  env_->counts.Add("operations answered");
  const HeldOpen before = held_;
  UpdateHeld(op, response, &held_);
  const bool reopened = op.kind == OpKind::kOpen && before.file.inode() != 0;
  const bool is_replaced = reopened && before.open.other() != held_.open.other();
  is_replaced ? CloseReplaced(before) : Think();
  if (succeeded && ChangesFiles(op)) histories_->on_change(op, domain);
}

// An owner has one stateid for a file (RFC 8881 9.10), unless a restore has ended the first.
void Worker::CloseReplaced(const HeldOpen& replaced) {
  if (histories_->restore_events == 0)
    throw Violation("an owner has got a second stateid for a file");
  env_->counts.Add("lost opens replaced");
  const Op close = {.kind = OpKind::kClose, .inode = replaced.file.inode(), .user = user()};
  pb::SegmentRequest request = MakeSegment(close, (*domains_)[held_domain_], replaced);
  client_->UseSlot(slot_, sequence_id_++, &request);
  client_->Ask(std::move(request), [this, close, replaced](const pb::SegmentResponse& response) {
    const pb::FsError error = OutcomeOf(close, response).error;
    if (error == pb::FS_STALE) histories_->lost_opens = true;
    error == pb::FS_DELAY ? CloseReplaced(replaced) : Think();
  });
}

// Before the operation is in the history.
void Worker::NoteOpen(const Operation& operation, size_t domain) {
  const bool succeeded = operation.outcome.error == pb::FS_OK;
  if (operation.op.kind == OpKind::kOpen && succeeded && held_.file.inode() == 0) {
    held_domain_ = domain;
  } else if (operation.op.kind == OpKind::kGetAttr && succeeded && operation.outcome.nlink == 0 &&
             operation.op.inode == held_.file.inode()) {
    env_->counts.Add("open files used after an unlink");
  } else if (operation.op.kind == OpKind::kOpen && operation.op.inode == held_.file.inode() &&
             operation.outcome.error == pb::FS_STALE) {
    env_->counts.Add("open files that another client's unlink kept from being reopened");
  }
}

// A handle is kept until its file is seen to be gone.
void Worker::NoteHandle(const Operation& operation, const Known& handle) {
  const Outcome& outcome = operation.outcome;
  if (outcome.nlink != 0) {
    known_[outcome.inode] = handle;
  } else if (outcome.inode != 0 || outcome.error == pb::FS_STALE) {
    known_.erase(operation.op.inode);
  }
}

void Worker::CheckWait(const Op& op) const {
  if (ChangesFiles(op) && env_->ExpiredHolders() != began_expired_)
    env_->counts.Add("changes that outlasted a holder");
  const int64_t waited_ms = (env_->scheduler.now_ns() - began_ns_) / kMs;
  const int64_t most_ms = env_->options.longest_change_ms;
  if (most_ms == 0 || !ChangesFiles(op) || waited_ms <= most_ms) return;
  throw Violation("liveness: a change took " + std::to_string(waited_ms) + " ms");
}

Op Worker::AnyNames() {
  SimRandom& random = env_->random;
  Op op;
  const auto names = static_cast<uint64_t>(env_->options.names);
  op.dir = static_cast<uint32_t>(random.Below(2));
  op.name = static_cast<uint32_t>(random.Below(names));
  op.to_dir = static_cast<uint32_t>(random.Below(2));
  op.to_name = static_cast<uint32_t>(random.Below(names));
  op.owner = owner_;
  op.user = user();
  return op;
}

Op Worker::Choose() {
  SimRandom& random = env_->random;
  Op op = AnyNames();
  op.keeps_handle = env_->options.readers != 0;
  op.exclusive = random.Chance(500);
  const bool opens = env_->options.opens != 0 && random.Chance(env_->options.opens);
  op.exclusive = op.exclusive && !opens;
  // A late copy of an OPEN whose step was lost runs again, and must not make the file anew.
  const bool is_early = env_->options.early_answers != 0;
  op.finds = (env_->options.amnesia != 0 || (is_early && random.Chance(500))) && !op.exclusive;
  // Where a CLOSE may be lost, nobody can tell whether a denial has to be granted.
  const int64_t denials = env_->options.amnesia == 0 && !is_early ? env_->options.denials : 0;
  op.denies = denials != 0 && random.Chance(denials);
  op.denies_reads = op.denies && env_->options.readers != 0 && random.Chance(700);
  if (opens) {
    op.inode = held_.file.inode();
    op.kind = op.inode == 0 ? OpKind::kOpen : OpKind::kClose;
    return op;
  }
  op.value = histories_->next_value++;
  if (held_.file.inode() != 0 && random.Chance(500)) return ChooseOnOpen(op);
  op.kind = random.Chance(env_->options.reads) ? ChooseRead() : ChooseMutation();
  if (op.kind == OpKind::kSetMode) op.value &= kPermissions;
  if (op.kind == OpKind::kCreate && env_->options.readers != 0 && held_.file.inode() == 0)
    op.kind = OpKind::kOpen;  // readers have more to do with a regular file
  if (op.kind == OpKind::kMkdir && env_->options.readers != 0) {
    constexpr uint32_t kModes[] = {0755, 0755, 0750, 0711, 0700};
    op.kind = OpKind::kSetDirectoryMode;
    op.value = kModes[random.Below(std::size(kModes))];
  }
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
