#include "datastore/client/find_misplaced.h"

#include <memory>
#include <utility>
#include <vector>

#include "common/mutex.h"

namespace openefs::datastore {
namespace {

struct FragmentQuestion {
  const GroupMember* node;
  uint32_t fragment;
};

class FragmentAnswers {
 public:
  FragmentAnswers(size_t expected, MisplacedFragments known,
                  absl::AnyInvocable<void(MisplacedFragments)> done)
      : done_(std::move(done)), expected_(expected), found_(std::move(known)) {}

  void Add(NodeId node, uint32_t fragment, const absl::Status& status) {
    MisplacedFragments all;
    {
      MutexLock lock(mu_);
      if (status.ok()) found_.holders.emplace(fragment, node);
      if (!status.ok() && !DeniesFragment(status)) found_.unheard.insert(node);
      if (--expected_ > 0) return;
      all = std::move(found_);
    }
    done_(std::move(all));
  }

 private:
  absl::AnyInvocable<void(MisplacedFragments)> done_;  // called by the last answer
  Mutex mu_;
  size_t expected_ ABSL_GUARDED_BY(mu_);
  MisplacedFragments found_ ABSL_GUARDED_BY(mu_);
};

}  // namespace

void FindMisplacedFragments(const PlacementGroup& group, BlobId blob, const Requester& requester,
                            absl::AnyInvocable<void(MisplacedFragments)> done) {
  const std::string& zone = group.pool.zone;
  MisplacedFragments known;
  std::vector<FragmentQuestion> questions;
  for (const auto& [id, node] : *group.all_nodes) {
    if (node.status == pb::NODE_GONE || (!zone.empty() && node.az != zone)) continue;
    // A call to a dead host would hold up the caller, and with it repair, until its timeout.
    if (node.status != pb::NODE_UP && (zone.empty() || !node.up_in_own_zone)) {
      known.unheard.insert(id);
      continue;
    }
    for (uint32_t i = 0; i < group.members.size(); ++i) {
      const bool has_slot = group.Holder(i).node_id == id || group.Holder(i, true).node_id == id;
      if (!has_slot) questions.push_back({&node, i});
    }
  }
  if (questions.empty()) return done(std::move(known));
  const auto answers =
      std::make_shared<FragmentAnswers>(questions.size(), std::move(known), std::move(done));
  for (const FragmentQuestion& question : questions) {
    question.node->client->Get(
        {blob, question.fragment}, 0, 1, requester,
        [answers, node = question.node->node_id, fragment = question.fragment](
            const absl::StatusOr<Buffer>& byte) { answers->Add(node, fragment, byte.status()); });
  }
}

}  // namespace openefs::datastore
