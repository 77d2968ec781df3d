#include "metadata/salvage/salvage.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "metadata/kv/rocks_salvage.h"
#include "metadata/rules.h"
#include "metadata/salvage/lost_ranges.h"
#include "metadata/salvage/lost_values.h"
#include "metadata/schema/keys.h"
#include "replication/node/snapshot/snapshot_files.h"

namespace openefs::metadata {
namespace {

// True: the applied index was lost.
bool ReplacePosition(Transaction& txn, const std::vector<LostKeys>& ranges, uint64_t last_index) {
  const auto is_lost = [&ranges](const std::string& key) {
    return std::ranges::any_of(
        ranges, [&key](const LostKeys& lost) { return lost.begin <= key && key < lost.end; });
  };
  if (is_lost(keys::Rules())) {
    pb::RulesRecord rules;
    rules.set_version(kNewestRules);
    txn.PutRecord(keys::Rules(), rules);
  }
  if (!is_lost(keys::AppliedIndex())) return false;
  txn.Put(keys::AppliedIndex(), EncodeU64(last_index));
  return true;
}

}  // namespace

absl::StatusOr<Salvaged> SalvageStore(const std::string& from, const std::string& to, GroupId group,
                                      const StoreKeys& keys, uint64_t last_index) {
  OPENEFS_ASSIGN_OR_RETURN(const std::string damaged, FindRocksStore(from));
  OPENEFS_ASSIGN_OR_RETURN(const auto engine, OpenRocksKv(to, keys));
  const std::string scratch = to + "/links";
  absl::StatusOr<LostRows> lost = CopyReadableRows(damaged, scratch, keys.node, engine.get());
  OPENEFS_RETURN_IF_ERROR(replication::RemoveTree(scratch));
  OPENEFS_RETURN_IF_ERROR(lost.status());

  Salvaged salvaged;
  Transaction txn(engine->Snapshot());
  for (LostKeys& range : MendLostValues(txn, lost->values, &salvaged.losses))
    lost->ranges.push_back(std::move(range));
  if (group == kSystemGroup) {
    OPENEFS_RETURN_IF_ERROR(CheckClusterRowsSurvive(lost->ranges));
  } else {
    MendLostRanges(txn, lost->ranges, &salvaged.losses);
  }
  salvaged.lost_position = ReplacePosition(txn, lost->ranges, last_index);
  for (auto& [fs, losses] : salvaged.losses) NameLostFiles(txn, fs, &losses);
  OPENEFS_RETURN_IF_ERROR(engine->Write(txn.TakeWrites()));
  OPENEFS_RETURN_IF_ERROR(engine->Flush());
  return salvaged;
}

}  // namespace openefs::metadata
