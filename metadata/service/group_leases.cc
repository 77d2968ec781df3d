// What a group does for front-ends that lease inodes (docs/internals/leases.md).
#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "common/log.h"
#include "common/metrics/metrics.h"
#include "metadata/ops/driver/leased_read.h"
#include "metadata/schema/keys.h"
#include "metadata/service/group.h"
#include "metadata/service/request_check.h"

namespace openefs::metadata {
namespace {

// A front-end has one watch for each file system. Held changes have their own list, of which one
// file system can take a third. Whoever finds no room tries again.
constexpr WaitList::Limits kWatchLimits = {.total = 8'192, .per_client = 8'192};
constexpr WaitList::Limits kLeaseWaitLimits = {.total = 12'288, .per_client = 4'096};

// As in a read at the leader: from here on a long read goes on on a worker.
constexpr uint64_t kRowsOfShortLeasedRead = 32;

void CountLeaseWait(WaitList::End end) {
  constexpr std::array kOutcomes = {"returned", "timeout", "no_room", "not_leader"};
  metrics::GetCounter("openefs_metadata_lease_waits_total",
                      "Requests that were held for the recall of a front-end's lease",
                      {{"outcome", kOutcomes.at(static_cast<size_t>(end))}})
      .Add();
}

std::vector<LeaseRenewals::Holder> AllLeaseHolders(const KvSnapshot& state) {
  const std::string prefix = keys::Prefix(keys::kClusterWide, KeyTag::kLeaseHolder);
  std::vector<LeaseRenewals::Holder> holders;
  for (auto it = state.Scan(prefix, PrefixEnd(prefix)); it->Valid(); it->Next()) {
    KeyReader key(it->Key().substr(prefix.size()));
    const FileSystemId fs = key.U64();
    holders.emplace_back(fs, key.U64());
  }
  return holders;
}

}  // namespace

void Group::ExecuteForLeases(SharedRequest request, size_t bytes, SegmentCallback done) {
  const pb::Operation& operation = request->operations(0);
  if (operation.has_watch_leases()) return WatchLeases(std::move(request), std::move(done));
  if (grants_leases_ || operation.change_leases().holder() != 0) {
    return Mutate(std::move(request), bytes, std::move(done));
  }
  auto refusal = std::make_unique<pb::SegmentResponse>();
  refusal->add_results()->set_error(pb::FS_NOTSUPP);
  done(std::move(refusal));
}

// The renewal comes first. The linearizable read behind it then proves that no expiry had been
// applied, and that no other leader had begun to count.
void Group::WatchLeases(SharedRequest request, SegmentCallback done) {
  const pb::WatchLeases& watch = request->operations(0).watch_leases();
  const LeaseRenewals::Holder holder(request->fs_id(), watch.holder());
  const bool is_renewed = renewals_.Renew(holder, NowMs());
  SegmentCallback answer = [this, holder, is_renewed, zone = watch.zone(),
                            done = std::move(done)](Response response) mutable {
    if (!response.ok() || (*response)->results(0).error() != pb::FS_OK)
      return done(std::move(response));
    pb::LeaseRecallsResult& list = *(*response)->mutable_results(0)->mutable_lease_recalls();
    renewals_.SetOverdue(holder, list.oldest_ms() > renewals_.lease_ms());
    if (!grants_leases_) list.set_everything(true);
    if (is_renewed) list.set_lease_ms(renewals_.lease_ms());
    list.set_near_replica(FollowerIn(zone));
    done(std::move(response));
  };
  WaitList::Waiter waiter;
  waiter.subject = holder.first;
  waiter.deadline_ms = NowMs() + std::min(request->wait_ms(), renewals_.lease_ms());
  waiter.is_ready = [this, key = keys::LeaseHolder(holder.first, holder.second),
                     known = watch.known_recalls(), waits = request->wait_ms() != 0] {
    std::string stored;
    return !waits || !machine_.Snapshot()->Get(key, &stored) ||
           ParseStored<pb::LeaseHolderRecord>(key, stored).recalls() != known;
  };
  waiter.wake = [this, request = std::move(request),
                 answer = std::move(answer)](WaitList::End end) mutable {
    if (end == WaitList::End::kClosed) return answer(NotLeader());
    if (end == WaitList::End::kNoRoom) return answer(absl::UnavailableError("too many watches"));
    if (faults_.Injects(PlantedBug::kRenewWithoutBarrier)) {
      auto response = std::make_unique<pb::SegmentResponse>();
      Serve(*request, response.get());
      return answer(response->results().empty() ? Response(NotLeader()) : std::move(response));
    }
    Read(std::move(request), std::move(answer));
  };
  waits_.at(static_cast<size_t>(Topic::kLeases)).Add(std::move(waiter), kWatchLimits);
}

// 0: the zone has none that is of use, or has the leader.
NodeId Group::FollowerIn(const std::string& zone) const {
  const replication::NodeState node = parts_.node->State();
  const std::vector<NodeId> voters = parts_.node->Status(parts_.id).configuration.voters;
  NodeId follower = 0;
  for (const pb::ReplicaMember& member : node.members) {
    const NodeId id = member.node_id();
    if (member.az() != zone || std::ranges::find(voters, id) == voters.end()) continue;
    if (id == node_id_) return 0;
    const auto peer = std::ranges::find(node.peers, id, &replication::NodeState::Peer::node);
    if (peer == node.peers.end() || (peer->connected && !peer->unsound)) follower = id;
  }
  return follower;
}

void Group::ReadUnderLease(SharedRequest request, SegmentCallback done) {
  if (odd_.load(std::memory_order_acquire) || (!leads() && !follows_)) return done(NotLeader());
  static metrics::Counter& reads = metrics::GetCounter(
      "openefs_metadata_leased_reads_total", "Reads of leased inodes, which need no leader");
  reads.Add();
  ready_reads_->Begin(std::move(request), std::move(done));
}

void Group::ServeUnderLease(const pb::SegmentRequest& request, pb::SegmentResponse* response) {
  const bool is_current = leads() && parts_.node->MayReadAtOnce(parts_.id);
  ApplyEnvironment environment;
  environment.wall_time_ns = std::max(machine_.time_ns(), parts_.clock->WallNs());
  environment.group = parts_.id;
  environment.rules = machine_.rules();
  environment.faults = faults_;
  const uint64_t pause_at_rows = IsSmallRead(request) ? UINT64_MAX : kRowsOfShortLeasedRead;
  ReadLeasedSegment(machine_.Snapshot(), environment, request, pause_at_rows, response);
  response->mutable_leased_read()->set_replica(node_id_);
  response->mutable_leased_read()->set_is_current(is_current);
}

// The segment was undone whole. So it may be given up at any time, and its sender tries again.
void Group::AwaitLeases(SharedRequest request, std::vector<std::string> rows,
                        SegmentCallback done) {
  WaitList::Waiter waiter;
  waiter.deadline_ms = NowMs() + 2 * int64_t{renewals_.lease_ms()};
  const FileSystemId fs_id = FileSystemOfLeaseRow(rows.front());
  if (fs_id == FileSystemOfLeaseRow(rows.back())) waiter.subject = fs_id;  // the rows are sorted
  waiter.is_ready = WhenGone(std::move(rows));
  waiter.wake = [this, request = std::move(request),
                 done = std::move(done)](WaitList::End end) mutable {
    CountLeaseWait(end);
    if (end != WaitList::End::kReady) {
      return done(absl::UnavailableError("a front-end has not returned its lease"));
    }
    ProposeAndWait(request, request->ByteSizeLong(), 0, std::move(done));
  };
  waits_.at(static_cast<size_t>(Topic::kReturnedLeases)).Add(std::move(waiter), kLeaseWaitLimits);
}

void Group::TendLeases() {
  // The store of a replica that takes no part may be damaged, and reading that ends the process.
  const replication::GroupStatus status = parts_.node->Status(parts_.id);
  follows_ = status.leader != 0 && status.rebuild.empty();
  if (!leads()) return;
  if (renewals_.TakeChange()) {
    const std::vector<LeaseRenewals::Holder> holders = AllLeaseHolders(*machine_.Snapshot());
    renewals_.SetHolders(holders, NowMs());
  }
  for (const pb::ExpireLeases& expiry : renewals_.TakeExpired(NowMs())) {
    Log(LogLevel::kInfo, "metadata.expire_leases",
        {{"file_system", expiry.fs_id()}, {"holder", expiry.holder()}});
    metrics::GetCounter("openefs_metadata_lease_expiries_total",
                        "Times that a silent front-end lost its leases in a file system")
        .Add();
    pb::Operation operation;
    *operation.mutable_expire_leases() = expiry;
    Propose({operation});
  }
}

}  // namespace openefs::metadata
