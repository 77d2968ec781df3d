// Admits the store that a data node offers in place of its own, once no blob needs the old one. An
// empty directory may be a new disk, or the mount point of a disk that still has its data.
#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <utility>

#include "common/assign_or_return.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "control/cluster/placement/fragment_places.h"
#include "control/cluster/repair/jobs.h"
#include "control/cluster/repair/loss_scan.h"

namespace openefs::control {
namespace {

constexpr int64_t kAdmissionIntervalMs = 1'000;
// Pages for each node in a round, which must end well within the job's lease.
constexpr int kAdmissionPages = 32;

// A node that was up in between may have stored new blobs, so its offer is another one.
using StoreOffer = std::tuple<NodeId, std::string, uint64_t>;
StoreOffer OfferOf(const pb::DataNode& node) {
  return {node.node_id(), node.offered_store_id(), node.down_since_ms()};
}
bool IsStillOffered(const pb::ClusterMap& map, const StoreOffer& offer) {
  const pb::DataNode* node = FindDataNode(map, std::get<NodeId>(offer));
  return node != nullptr && OfferOf(*node) == offer;
}
bool OffersStore(const pb::DataNode& node) { return !node.offered_store_id().empty(); }

// True: the offer has ended.
absl::StatusOr<bool> ScanAndAdmit(JobContext& context, const pb::DataNode& node, LossScan& scan) {
  bool is_safe = false;
  for (int page = 0; page < kAdmissionPages && !is_safe; ++page) {
    OPENEFS_ASSIGN_OR_RETURN(is_safe, scan.Step(context));
  }
  if (!IsStillOffered(context.cluster->map(), OfferOf(node))) return true;
  if (!is_safe) return false;
  pb::Operation admit;
  admit.mutable_set_node_status()->set_node_id(node.node_id());
  admit.mutable_set_node_status()->set_status(pb::NODE_UP);
  admit.mutable_set_node_status()->set_admitted_store_id(node.offered_store_id());
  OPENEFS_RETURN_IF_ERROR(
      Execute(context.metadata, kSystemGroup, std::move(admit), {.signal = context.signal})
          .status());
  context.items.Add(1);
  Log(LogLevel::kInfo, "control.disk_admitted", {{"node", node.node_id()}});
  return true;
}

class AdmitDisksJob final : public Job {
 public:
  const char* name() const override { return "admit_disks"; }
  int64_t interval_ms() const override { return kAdmissionIntervalMs; }
  bool HasWork(const pb::ClusterState& cluster) const override {
    return std::ranges::any_of(cluster.map().data_nodes(), OffersStore);
  }

  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override {
    const metadata::ClusterStatePtr cluster = context.cluster;
    std::erase_if(checks_,
                  [&](const auto& each) { return !IsStillOffered(cluster->map(), each.first); });
    RoundEnd end = RoundEnd::kIdle;
    for (const pb::DataNode& node : cluster->map().data_nodes()) {
      if (!OffersStore(node)) continue;
      Check& check = checks_.try_emplace(OfferOf(node), node.node_id()).first->second;
      const absl::StatusOr<bool> ended = ScanAndAdmit(context, node, check.scan);
      if (context.signal->Stopped()) return absl::CancelledError("stopping");
      if (ended.ok()) {
        end = std::max(end, *ended ? RoundEnd::kDone : RoundEnd::kMore);
      } else if (std::exchange(check.logged, ended.status()) != ended.status()) {
        Log(LogLevel::kWarning, "control.disk_refused",
            {{"node", node.node_id()}, {"why", ended.status().ToString()}});
      }
    }
    return end;
  }

 private:
  struct Check {
    explicit Check(NodeId node) : scan({.nodes = {node}, .keeps_offered_stores = true}) {}
    LossScan scan;
    absl::Status logged;
  };
  std::map<StoreOffer, Check> checks_;
};

}  // namespace

std::unique_ptr<Job> MakeAdmitDisksJob() { return std::make_unique<AdmitDisksJob>(); }

}  // namespace openefs::control
