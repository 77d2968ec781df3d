// After a change of a file system's data key: what earlier versions of it encrypt is written anew
// (rewrite_run.h). Passes over all its extents go on until one finds nothing. Progress stands in a
// record; whoever loses some of it looks at a part again, and finds it done.
//
// The record has the passes of the lease holder, which also notice what is left in other shares.
// Other control nodes keep theirs in memory, and only add to the count of bytes.
#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/assign_or_return.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "common/shards.h"
#include "control/cluster/placement/headroom.h"
#include "control/core/records/test_scale.h"
#include "control/core/scheduler/job.h"
#include "control/file_systems/lifecycle/jobs.h"
#include "control/file_systems/lifecycle/old_data_list.h"
#include "control/file_systems/lifecycle/rewrite_share.h"
#include "metadata/client/cluster_time.h"
#include "metadata/client/each_record.h"
#include "metadata/client/record_store.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

constexpr int64_t kIntervalMs = 10'000;
constexpr int64_t kPatienceMs = 5'000;
// Of a record that the other control nodes are changing too.
constexpr int kSaveAttempts = 8;
// By then every front-end has heard of the new version.
constexpr uint64_t kSettledMs = 60'000;

class RewriteOldDataJob final : public Job {
 public:
  explicit RewriteOldDataJob(HomeOf home_of) : home_of_(std::move(home_of)) {}
  const char* name() const override { return "rewrite_old_data"; }
  int64_t interval_ms() const override { return ScaledWaitMs(kIntervalMs); }
  int64_t longest_pause_ms() const override { return 0; }
  bool is_partitioned() const override { return true; }
  bool NeedsWorkers() const override { return has_backlog_; }
  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override;

 private:
  absl::StatusOr<RoundEnd> GoOn(JobContext& context, metadata::RecordStore& records,
                                const metadata::Record& record, std::set<GroupId>* silent);
  absl::StatusOr<uint64_t> RewriteListed(JobContext& context, GroupId group, pb::MergesResult runs,
                                         const metadata::DataHome& home,
                                         const ListOldDataAfter& list, pb::EfsKeyChange* pass);

  const HomeOf home_of_;
  std::map<std::string, pb::EfsKeyChange> own_passes_;  // by record, unless this node leads
  RewriteWindow window_;
  bool has_backlog_ = false;  // in the last round
};

const pb::FileSystem* FindFileSystem(const pb::ClusterState& cluster, const std::string& id,
                                     uint32_t shard) {
  const auto& all = cluster.file_systems();
  auto found = std::ranges::find(all, id, &pb::FileSystem::name);
  if (found != all.end())
    found = std::ranges::find(all, ShardId(found->fs_id(), shard), &pb::FileSystem::fs_id);
  return found == all.end() ? nullptr : &*found;
}

// Moves `pass` behind the list, and returns the bytes that were rewritten.
absl::StatusOr<uint64_t> RewriteOldDataJob::RewriteListed(JobContext& context, GroupId group,
                                                          pb::MergesResult runs,
                                                          const metadata::DataHome& home,
                                                          const ListOldDataAfter& list,
                                                          pb::EfsKeyChange* pass) {
  const int64_t began_ms = context.clock.MonotonicMs();
  OPENEFS_ASSIGN_OR_RETURN(const OldDataStep step,
                           RewriteOldData(context, group, std::move(runs), home, list));
  pass->set_after(step.after);
  if (step.found) pass->set_found(true);
  has_backlog_ |= step.has_more;
  window_.Note(step.bytes, context.clock.MonotonicMs() - began_ms);
  return step.bytes;
}

std::string WithoutByteCount(pb::EfsKeyChange change) {
  change.clear_rewritten_bytes();
  return change.SerializeAsString();
}

// Adds `bytes` to the record, and stores `pass` if given. Where the key was changed again or a
// restore has reopened the change meanwhile, that record counts.
absl::Status SaveKeyChange(metadata::RecordStore& records, metadata::Record record,
                           const pb::EfsKeyChange& before, const pb::EfsKeyChange* pass,
                           uint64_t bytes) {
  for (int attempt = 0; attempt < kSaveAttempts && (pass != nullptr || bytes > 0); ++attempt) {
    pb::EfsKeyChange now;
    if (!now.ParseFromString(record.value)) return absl::DataLossError(record.key);
    if (record.revision == 0 || now.data_key() != before.data_key()) break;
    const uint64_t total = now.rewritten_bytes() + bytes;
    if (pass != nullptr && WithoutByteCount(now) == WithoutByteCount(before)) now = *pass;
    now.set_rewritten_bytes(total);
    OPENEFS_ASSIGN_OR_RETURN(const bool saved, records.Change(metadata::RecordChange().Replace(
                                                   record, now.SerializeAsString())));
    if (saved) break;
    OPENEFS_ASSIGN_OR_RETURN(record, records.Read(record.key));
  }
  return absl::OkStatus();
}

// A pass that met something, or began too early, is followed by another one.
absl::Status EndPass(JobContext& context, const std::string& file_system,
                     pb::EfsKeyChange* change) {
  const auto now_ms = metadata::ReadClusterTime(context.signal, context.metadata, kPatienceMs);
  if (!now_ms.ok()) return now_ms.status();
  const bool done = !change->found() && change->pass_begun_ms() >= change->begun_ms() + kSettledMs;
  change->set_found(false);
  change->set_pass_begun_ms(static_cast<uint64_t>(*now_ms));
  if (!done) return absl::OkStatus();
  change->set_done_ms(static_cast<uint64_t>(*now_ms));
  Log(LogLevel::kInfo, "control.data_key_changed",
      {{"file_system", file_system}, {"bytes", change->rewritten_bytes()}});
  return absl::OkStatus();
}

absl::StatusOr<RoundEnd> RewriteOldDataJob::GoOn(JobContext& context,
                                                 metadata::RecordStore& records,
                                                 const metadata::Record& record,
                                                 std::set<GroupId>* silent) {
  pb::EfsKeyChange stored;
  if (!stored.ParseFromString(record.value)) return absl::DataLossError(record.key);
  const bool leads = context.partition.index == 0;
  pb::EfsKeyChange change = stored;
  if (const auto own = own_passes_.extract(record.key);
      own && !leads && stored.done_ms() == 0 && own.mapped().data_key() == stored.data_key()) {
    change = own.mapped();
  }
  const std::string id = record.key.substr(efs_keys::KeyChanges().size());
  const pb::FileSystem* const file_system = FindFileSystem(*context.cluster, id, change.shard());
  if (change.done_ms() != 0 || file_system == nullptr) return RoundEnd::kIdle;
  const absl::StatusOr<metadata::DataHome> home = home_of_(file_system->fs_id());
  // The data waits for its key (server.data_waits_for_key), or the new version is not known here.
  const bool known = home.ok() && home->key != nullptr && home->key->size() > change.data_key() &&
                     !home->key->back().empty();
  if (!known) return RoundEnd::kDone;
  if (!CheckHeadroom(context.cluster->map(), {StorageClass::kStandard, home->zone}).ok())
    return RoundEnd::kDone;
  const GroupId group = file_system->groups(0);
  if (silent->contains(group)) return RoundEnd::kIdle;
  const pb::WorkShare share = window_.Share(context);
  pb::Operation list;
  list.mutable_list_old_data()->set_fs_id(file_system->fs_id());
  list.mutable_list_old_data()->set_data_key(change.data_key());
  list.mutable_list_old_data()->set_limit(static_cast<uint32_t>(share.max_bytes() / kMaxIoBytes));
  *list.mutable_list_old_data()->mutable_share() = share;
  const auto list_after = [&](const std::string& after) -> absl::StatusOr<pb::MergesResult> {
    list.mutable_list_old_data()->set_after(after);
    OPENEFS_ASSIGN_OR_RETURN(pb::OperationResult result,
                             Execute(context.metadata, group, list, {.signal = context.signal}));
    return std::move(*result.mutable_merges());
  };
  auto listed = list_after(change.after());
  if (absl::IsUnavailable(listed.status())) silent->insert(group);
  const bool is_in_transfer = metadata::RefusalOf(listed.status()) == pb::FS_GRACE;
  if (is_in_transfer) return RoundEnd::kDone;
  if (!listed.ok()) return listed.status();
  OPENEFS_ASSIGN_OR_RETURN(const uint64_t bytes, RewriteListed(context, group, *std::move(listed),
                                                               *home, list_after, &change));
  if (change.after().empty())
    change.set_shard((change.shard() + 1) % ShardCount(file_system->fs_id()));
  const bool ended = change.after().empty() && change.shard() == 0;
  if (ended && leads) OPENEFS_RETURN_IF_ERROR(EndPass(context, id, &change));
  if (!leads) own_passes_[record.key] = change;
  OPENEFS_RETURN_IF_ERROR(SaveKeyChange(records, record, stored, leads ? &change : nullptr, bytes));
  return ended ? RoundEnd::kDone : RoundEnd::kMore;
}

absl::StatusOr<RoundEnd> RewriteOldDataJob::RunRound(JobContext& context) {
  metadata::RecordStore records(&context.metadata, context.signal);
  std::vector<metadata::Record> changes;  // one for each file system, at most
  const absl::Status read =
      metadata::ForEachRecord(records, efs_keys::KeyChanges(), [&](const auto& record) {
        changes.push_back(record);
        return absl::OkStatus();
      });
  if (!read.ok()) return read;
  has_backlog_ = false;
  RoundEnd end = RoundEnd::kIdle;
  absl::Status failed;
  std::set<GroupId> silent;  // nobody waits for them again in this round
  for (const metadata::Record& change : changes) {
    const auto went_on = GoOn(context, records, change, &silent);
    if (absl::IsCancelled(went_on.status())) return went_on;
    if (went_on.ok()) {
      end = std::max(end, *went_on);
      continue;
    }
    Log(LogLevel::kWarning, "control.rewrite.failed",
        {{"record", change.key}, {"error", went_on.status().ToString()}});
    failed.Update(went_on.status());
  }
  if (end == RoundEnd::kIdle && !failed.ok()) return failed;
  return end;
}

}  // namespace

std::unique_ptr<Job> MakeRewriteOldDataJob(HomeOf home_of) {
  return std::make_unique<RewriteOldDataJob>(std::move(home_of));
}

}  // namespace openefs::control
