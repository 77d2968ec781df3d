#include "metadata/ops/metering/read_meter.h"

#include <algorithm>
#include "common/metering/storage.h"
#include "common/shards.h"
#include "metadata/schema/keys.h"
#include "metadata/schema/lifecycle.h"
#include "metadata/state/inode.h"
#include "metadata/state/meter_table.h"
#include "metadata/state/shard_table.h"

namespace openefs::metadata {
namespace {

constexpr int kMostMinutes = 1'440;

void AddMinutes(const Transaction& txn, const pb::ReadMeter& request, pb::MeterResult* meter) {
  const uint64_t now = meter->time_ms() / kMsPerMinute;
  const auto ago = [now](uint64_t minutes) { return now - std::min(now, minutes); };
  const bool latest = request.last_minutes() != 0;
  const uint64_t from =
      std::max(ago(kKeptMinutes), latest ? ago(request.last_minutes()) : request.from_minute());
  const uint64_t to = latest ? now + 1 : request.to_minute();
  if (from >= to) return;
  auto it =
      txn.Scan(keys::MeterMinute(request.fs_id(), from), keys::MeterMinute(request.fs_id(), to));
  for (; it->Valid() && meter->minutes_size() < kMostMinutes; it->Next()) {
    if (!ParseRecord(it->Value(), meter->add_minutes())) CorruptRecord(it->Key());
  }
  meter->set_more(it->Valid());
}

}  // namespace

pb::FsError ReadMeterOp::Apply(OperationContext& context, const Request& request,
                               pb::OperationResult* result) {
  const FileSystemId fs = request.fs_id();
  const pb::UsageRecord usage = WholeUsageOf(context.txn, fs);
  if (usage.inodes() == 0) return pb::FS_STALE;
  pb::MeterResult* meter = result->mutable_meter();
  meter->set_time_ms(context.environment.WallMs());
  *meter->mutable_usage() = usage;
  meter->set_credit_bytes(CreditsOf(context.txn, fs, meter->time_ms()));
  pb::Backlog backlog = BacklogOf(context.txn, fs, meter->time_ms());
  if (IsSharded(fs)) metering::AddBacklog(LoadShard(context.txn, fs).backlog_of_others(), &backlog);
  meter->set_unindexed_inodes(backlog.unindexed_inodes());
  meter->set_overdue_minutes(backlog.overdue_minutes());
  AddMinutes(context.txn, request, meter);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
