#include "tests/sim/workload/job.h"

#include <string>
#include <utility>

#include "metadata/contract/checksum_sum.h"

namespace openefs::sim {
namespace {

constexpr int64_t kJobRetry = 50 * kMs;

bool IsOfMigration(const pb::Operation& operation) {
  return operation.has_set_residence() || operation.has_send_rows() || operation.has_take_rows() ||
         operation.has_drop_rows();
}

}  // namespace

void Job::Start(int64_t times) {
  times_ = times;
  Pause();
}

void Job::Pause() {
  if (std::cmp_greater_equal(number_, times_)) return;
  const int64_t most_ms = env_->options.safety_ms / (times_ + 1);
  env_->scheduler.After(env_->random.Between(most_ms / 2, most_ms) * kMs, [this] {
    if (!env_->faulty) return;
    running_ = true;
    ++number_;
    Run();
  });
}

void Job::End() {
  running_ = false;
  Pause();
}

void Job::Ask(GroupId group, const pb::Operation& operation, const Then& then) {
  pb::SegmentRequest request;
  request.set_group(group);
  if (!IsOfMigration(operation)) request.set_fs_id(kFileSystem);
  *request.add_operations() = operation;
  client_->Ask(std::move(request), [=, this](const pb::SegmentResponse& response) {
    const pb::OperationResult& result = response.results(0);
    if (result.error() == pb::FS_OK) return then(result);
    // A batch that was under way during an outage is too old.
    if (result.error() == pb::FS_NOT_SAME && operation.has_take_rows()) return then(result);
    if (result.error() != pb::FS_DELAY) {
      throw Violation("a job failed: " + operation.ShortDebugString() + " got " +
                      result.ShortDebugString());
    }
    env_->scheduler.After(kJobRetry, [=, this] { Ask(group, operation, then); });
  });
}

// ---- restores

void Restorer::TakeSnapshot(const std::function<void()>& done) {
  asked_ = histories_->moments++;
  pb::Operation operation;
  operation.mutable_begin_snapshot()->set_uuid("target");
  Ask(kFirstNamespaceGroup, operation, [this, done](const pb::OperationResult& result) {
    snapshot_ = result.snapshots().snapshots(0).number();
    Record(OpKind::kSnapshot);
    done();
  });
}

void Restorer::Run() {
  asked_ = histories_->moments++;
  ++histories_->restore_events;
  GoOn(pb::TransferState::NONE);
}

void Restorer::GoOn(pb::TransferState::Phase phase) {
  pb::Operation operation;
  switch (phase) {
    case pb::TransferState::NONE:
    case pb::TransferState::RECALLING:
      operation.mutable_begin_transfer()->set_number(number_);
      return env_->scheduler.After(kJobRetry, [this, operation] { Step(operation); });
    case pb::TransferState::QUIESCED:
      return Pin();
    case pb::TransferState::REVERTING:
      operation.mutable_revert_rows()->set_number(number_);
      return Step(operation);
    case pb::TransferState::DONE:
      ++histories_->restore_events;
      Record(OpKind::kRestore);
      env_->counts.Add("restores");
      return End();
    default:
      operation.mutable_end_transfer()->set_number(number_);
      operation.mutable_end_transfer()->set_phase(static_cast<pb::TransferState::Phase>(phase + 1));
      return Step(operation);
  }
}

void Restorer::Pin() {
  pb::Operation snapshot;
  snapshot.mutable_begin_snapshot()->set_uuid("pin " + std::to_string(number_));
  Ask(kFirstNamespaceGroup, snapshot, [this](const pb::OperationResult& result) {
    pb::Operation pin;
    pin.mutable_pin_snapshot()->set_number(number_);
    pb::TransferSetup* setup = pin.mutable_pin_snapshot()->mutable_setup();
    setup->set_pin(result.snapshots().snapshots(0).number());
    setup->set_base(snapshot_);
    setup->set_checksum_key(std::string(metadata::kChecksumKeyBytes, 'k'));
    Step(pin);
  });
}

void Restorer::Step(const pb::Operation& operation) {
  Ask(kFirstNamespaceGroup, operation,
      [this](const pb::OperationResult& result) { GoOn(result.transfer().state().phase()); });
}

void Restorer::Record(OpKind kind) {
  const Operation operation{{.kind = kind}, {}, asked_, histories_->moments++};
  for (History& history : histories_->of_domain) history.push_back(operation);
}

// ---- migrations

void Migrator::Run() {
  from_ = env_->placed_group;
  to_ = from_ == kFirstNamespaceGroup ? from_ + 1 : kFirstNamespaceGroup;
  sealed_ = false;
  SetResidence(from_, pb::Residence::LEAVING,
               [this] { SetResidence(to_, pb::Residence::ARRIVING, [this] { Copy(0); }); });
}

void Migrator::Copy(uint64_t taken) {
  pb::Operation send;
  send.mutable_send_rows()->set_fs_id(kFileSystem);
  send.mutable_send_rows()->set_migration(number_);
  send.mutable_send_rows()->set_taken(taken);
  Ask(from_, send, [this, taken](const pb::OperationResult& sent) {
    pb::Operation take;
    take.mutable_take_rows()->set_fs_id(kFileSystem);
    take.mutable_take_rows()->set_migration(number_);
    *take.mutable_take_rows()->mutable_batch() = sent.batch();
    Ask(to_, take,
        [this, taken, caught_up = sent.batch().caught_up()](const pb::OperationResult& took) {
          took.error() == pb::FS_OK ? OnTaken(took.residence(), caught_up) : Copy(taken);
        });
  });
}

void Migrator::OnTaken(const pb::ResidenceResult& arrival, bool caught_up) {
  if (arrival.residence().state() == pb::Residence::ARRIVED) return Switch();
  if (sealed_ || !caught_up) return Copy(arrival.taken());
  sealed_ = true;
  SetResidence(from_, pb::Residence::SEALED, [this, taken = arrival.taken()] { Copy(taken); });
}

void Migrator::Switch() {
  env_->placed_group = to_;
  const auto end = [this] {
    env_->counts.Add("migrations");
    End();
  };
  const auto leave = [this, end] {
    SetResidence(from_, pb::Residence::GONE, [this, end] { Drop(from_, end); });
  };
  SetResidence(to_, pb::Residence::SERVING, [this, leave] { Drop(to_, leave); });
}

void Migrator::Drop(GroupId group, const std::function<void()>& done) {
  pb::Operation drop;
  drop.mutable_drop_rows()->set_fs_id(kFileSystem);
  drop.mutable_drop_rows()->set_migration(number_);
  Ask(group, drop, [=, this](const pb::OperationResult& result) {
    result.purge().more() ? Drop(group, done) : done();
  });
}

void Migrator::SetResidence(GroupId group, pb::Residence::State state,
                            const std::function<void()>& done) {
  pb::Operation set;
  set.mutable_set_residence()->set_fs_id(kFileSystem);
  set.mutable_set_residence()->mutable_residence()->set_state(state);
  set.mutable_set_residence()->mutable_residence()->set_migration(number_);
  Ask(group, set, [done](const pb::OperationResult&) { done(); });
}

}  // namespace openefs::sim
