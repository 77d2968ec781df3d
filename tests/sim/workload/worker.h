// What one slot of a client does: operations by chance on one domain after the other, recorded as
// histories.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "tests/sim/workload/nfs_client.h"

namespace openefs::sim {

// Of all workers of a run.
struct Histories {
  std::vector<History> of_domain;
  uint64_t moments = 0;     // gives every ask and answer a time of its own
  uint64_t next_value = 1;  // contents differ, so that a read tells which write it saw
  // A restore has begun and not ended: the count is odd.
  uint64_t restore_events = 0;
  bool lost_opens = false;  // a CLOSE has failed beside a restore
  // Called when a change in a domain has been answered.
  std::function<void(const Op&, size_t domain)> on_change = [](const Op&, size_t) {};
};

class Worker {
 public:
  Worker(NfsClient* client, uint32_t slot, uint32_t owner, Environment* env,
         const std::vector<Domain>* domains, Histories* histories)
      : client_(client),
        slot_(slot),
        owner_(owner),
        env_(env),
        domains_(domains),
        histories_(histories) {
    for (size_t i = 0; i < domains->size(); ++i) {
      if ((*domains)[i].group == client->group()) mine_.push_back(i);
    }
  }

  virtual ~Worker() = default;

  void Start() { Think(); }
  // After `more` further operations it closes its file, and is done.
  void FinishAfter(int more) { left_ = more; }
  bool done() const { return done_; }
  bool thinks() const { return thinks_; }  // between an answer and the next request
  // Grows with each request, and a request follows the answer to the last one.
  uint32_t sequence_id() const { return sequence_id_; }

 protected:
  struct Known {
    pb::FileRef file;
    size_t domain = 0;
  };

  virtual int64_t think_us() const { return env_->options.think_us; }
  virtual User user() const { return User::kRoot; }
  virtual Op Choose();
  // Ends the thinking. An operation by handle is in its file's domain.
  void Begin(const Op& op, size_t domain);
  // With names by chance, and nothing else.
  Op AnyNames();

  Environment& env() { return *env_; }
  const Environment& env() const { return *env_; }
  const HeldOpen& held() const { return held_; }
  const std::map<uint64_t, Known>& known() const { return known_; }
  uint64_t NextValue() { return histories_->next_value++; }

 private:
  void Think();
  void Next();
  void Ask(const Op& op, size_t domain, uint64_t asked);
  void AskLater(Op op, size_t domain, uint64_t asked);
  bool IsLost(const Op& op, const pb::SegmentResponse& response) const;
  void Forget();
  bool WasResent() const { return client_->connection() != began_connection_; }
  bool MissesSeqid(const Op& op, const pb::SegmentResponse& response);
  bool IsHidden(const Op& op, const pb::SegmentResponse& response) const;
  void Skip(const Op& op, const pb::SegmentResponse& response);
  void NoteOpen(const Operation& operation, size_t domain);
  void NoteHandle(const Operation& operation, const Known& handle);
  void CloseReplaced(const HeldOpen& replaced);
  void CheckWait(const Op& op) const;
  Op ChooseOnOpen(Op op);
  OpKind ChooseRead();
  OpKind ChooseMutation();
  void Record(const Op& op, size_t domain, uint64_t asked, const pb::SegmentResponse& response);

  NfsClient* const client_;
  const uint32_t slot_;
  const uint32_t owner_;
  Environment* const env_;
  const std::vector<Domain>* const domains_;
  Histories* const histories_;
  std::vector<size_t> mine_;  // places of the domains in its client's group
  uint32_t sequence_id_ = 1;
  HeldOpen held_;
  size_t held_domain_ = 0;
  std::map<uint64_t, Known> known_;  // handles that it has seen, by inode

  // When the operation under way began.
  uint64_t begun_ = 0;  // counts them
  int64_t began_ns_ = 0;
  uint64_t began_restore_events_ = 0;
  uint64_t began_expired_ = 0;
  uint64_t began_connection_ = 0;

  int left_ = -1;  // operations to do yet; -1: no end in sight
  bool done_ = false;
  bool thinks_ = false;
};

}  // namespace openefs::sim
