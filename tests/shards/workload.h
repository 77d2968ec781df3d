// Clients that work on one small tree at random. Each sends a request again, through any front-end,
// until it has an answer, and the copies before go on.
#pragma once

#include <memory>

#include "tests/shards/cluster.h"
#include "tests/shards/compounds.h"
#include "tests/shards/tree_model.h"

namespace openefs::shards {

class Workload {
 public:
  // The workload outlives all that the cluster's scheduler has.
  void Start(Cluster* cluster, int requests);
  void Stop() { is_stopped_ = true; }
  bool done() const { return working_ == 0; }

  void ReplaceFrontEnd();
  // Looks at every file that was ever made, when nothing else is under way.
  void ReadAll();
  uint64_t NextMoment() { return ++moments_; }
  // Reads the tree of a snapshot that was taken between the two moments into the history.
  void ReadSnapshot(const std::string& name, uint64_t asked, uint64_t answered);

  const std::vector<Operation>& history() const { return history_; }
  // Not empty: two copies of a request were answered differently.
  const std::string& failure() const { return failure_; }

 private:
  struct Client {
    std::string host;
    uint64_t boots = 0;
    Slot slot = {};
  };
  struct Request {
    Client* client = nullptr;
    Op op;
    pb::SegmentRequest segment;
    uint64_t asked = 0;
    std::optional<Outcome> outcome = std::nullopt;
  };
  using RequestPtr = std::shared_ptr<Request>;

  void GoOn(Client* client);
  void Remount(Client* client);
  Op Choose();
  void Aim(Op* op);
  void NotePlaces(const Op& op);
  InodeId AnyOf(const std::vector<InodeId>& inodes);
  Compound CompoundOf(const Op& op);
  void Send(const RequestPtr& request, int64_t timeout_ms);
  void Hear(const RequestPtr& request, const pb::SegmentResponse& response);
  void Record(const Request& request, const pb::SegmentResponse& response);
  void Learn(const Op& op, const Outcome& outcome, const pb::FileRef& current);
  Outcome ReadWhole(const Op& op);
  pb::OperationResult ReadInSnapshot(Compound compound);
  uint64_t HashOfTree(const pb::Attributes& top, std::set<InodeId>* seen);
  uint64_t Below(uint64_t limit) { return cluster_->world().Below(limit); }

  Cluster* cluster_ = nullptr;
  std::deque<Client> clients_;
  std::vector<size_t> front_ends_;
  std::vector<Kind> mix_;
  int requests_left_ = 0;
  int working_ = 0;
  bool is_stopped_ = false;

  std::map<InodeId, pb::FileRef> handles_;
  std::vector<InodeId> directories_, files_;   // that nobody has found stale yet
  std::set<InodeId> spread_;                   // or about to be
  std::set<std::pair<InodeId, char>> places_;  // names that are there, as far as answers tell
  uint64_t moments_ = 0;
  std::vector<Operation> history_;
  std::string failure_;
};

}  // namespace openefs::shards
