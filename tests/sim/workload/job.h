// Work of a control node on the file system, one operation after the other: a restore in place, or
// a migration to the other group. Production's jobs block a thread, so these follow their steps.
#pragma once

#include <cstdint>
#include <functional>

#include "tests/sim/workload/nfs_client.h"
#include "tests/sim/workload/worker.h"

namespace openefs::sim {

class Job {
 public:
  Job(NfsClient* client, Environment* env) : env_(env), client_(client) {}
  virtual ~Job() = default;

  // Runs so many times, with pauses between, while the faults last.
  void Start(int64_t times);
  bool running() const { return running_; }

 protected:
  using Then = std::function<void(const pb::OperationResult&)>;

  virtual void Run() = 0;
  void End();
  // `then` gets a success. The operation is repeated while the group says FS_DELAY.
  void Ask(GroupId group, const pb::Operation& operation, const Then& then);

  Environment* const env_;
  uint64_t number_ = 0;  // of the run, from 1

 private:
  void Pause();

  NfsClient* const client_;
  int64_t times_ = 0;
  bool running_ = false;
};

// As control/file_systems/transfer/transfer.cc.
class Restorer final : public Job {
 public:
  Restorer(NfsClient* client, Environment* env, Histories* histories)
      : Job(client, env), histories_(histories) {}

  // Of the state to which every run returns.
  void TakeSnapshot(const std::function<void()>& done);

 private:
  void Run() override;
  void GoOn(pb::TransferState::Phase phase);
  void Pin();
  void Step(const pb::Operation& operation);
  void Record(OpKind kind);

  Histories* const histories_;
  uint64_t snapshot_ = 0;
  uint64_t asked_ = 0;
};

// As control/cluster/groups/migration.cc.
class Migrator final : public Job {
 public:
  using Job::Job;

 private:
  void Run() override;
  void Copy(uint64_t taken);
  void OnTaken(const pb::ResidenceResult& arrival, bool caught_up);
  void Switch();
  void Drop(GroupId group, const std::function<void()>& done);
  void SetResidence(GroupId group, pb::Residence::State state, const std::function<void()>& done);

  GroupId from_ = 0;
  GroupId to_ = 0;
  bool sealed_ = false;
};

}  // namespace openefs::sim
