#include "metadata/state/snapshot_ancestry.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_split.h"
#include "common/acl/stored.h"
#include "common/shards.h"
#include "common/snapshots.h"
#include "metadata/rules.h"
#include "metadata/state/shard_visit.h"

namespace openefs::metadata {
namespace {

// Just above the depth at which directories can be made. Deeper ones show no snapshot.
constexpr uint32_t kMaxAncestrySteps = 1'024;

bool IsSearchableByAll(const pb::InodeRecord& directory) {
  constexpr uint32_t kAllSearch = 0111;
  const auto lacks_it = [](acl::NamedEntry entry) { return (entry.rights & acl::kExecute) == 0; };
  const pb::Acl& list = directory.acl();
  return (directory.mode() & kAllSearch) == kAllSearch &&
         !(list.has_group() && lacks_it({0, list.group()})) &&
         !acl::FindEntry(list.users(), lacks_it) && !acl::FindEntry(list.groups(), lacks_it);
}

// Climbs to the root in the snapshot, and then in the live tree as far as needed.
class AncestryWalk {
 public:
  AncestryWalk(const OperationContext& context, pb::AncestryCheck* check)
      : context_(context),
        check_(*check),
        root_path_(absl::StrSplit(context.credentials.root_path(), '/', absl::SkipEmpty())) {}

  std::optional<uint16_t> Run() {
    while (!check_.failed() && (IsInPast() || !check_.private_ancestors().empty())) {
      const uint16_t shard = ShardOf(IsInPast() ? check_.past().at() : check_.present().at());
      if (context_.visit != nullptr && shard != ShardNumber(context_.fs_id)) return shard;
      check_.set_failed(IsInPast() ? !StepInPast() : !StepInPresent());
    }
    return std::nullopt;
  }

 private:
  bool IsInPast() const { return check_.past().at() != kRootInode; }

  // These return false if the check has failed.
  bool StepInPast() {
    const bool is_ancestor = check_.past().steps() > 0;
    Inode directory;
    if (!Ascend(check_.snapshot(), check_.mutable_past(), &directory)) return false;
    if (is_ancestor && !IsSearchableByAll(directory.record))
      check_.add_private_ancestors(directory.id);
    check_.add_names(directory.record.name_in_parent());
    if (check_.names_size() > std::ssize(root_path_)) check_.mutable_names()->DeleteSubrange(0, 1);
    return IsInPast() || std::equal(root_path_.rbegin(), root_path_.rend(), check_.names().begin(),
                                    check_.names().end());
  }

  bool StepInPresent() {
    Inode directory;
    if (!Ascend(/*snapshot=*/0, check_.mutable_present(), &directory)) return false;
    auto& missing = *check_.mutable_private_ancestors();
    const auto found = std::find(missing.begin(), missing.end(), check_.present().at());
    if (found != missing.end()) missing.erase(found);
    return check_.present().at() != kRootInode;
  }

  // Loads the directory at which `climb` stands, and moves on to its parent.
  bool Ascend(uint64_t snapshot, pb::Climb* climb, Inode* directory) const {
    if (climb->steps() >= kMaxAncestrySteps ||
        LoadInSnapshot(context_, snapshot, climb->at(), directory) != pb::FS_OK)
      return false;
    climb->set_at(directory->record.parent());
    climb->set_steps(climb->steps() + 1);
    return true;
  }

  const OperationContext& context_;
  pb::AncestryCheck& check_;
  const std::vector<absl::string_view> root_path_;
};

}  // namespace

bool NeedsAncestryCheck(const OperationContext& context, const pb::FileRef& directory) {
  return directory.snapshot() == kSnapshotDirectory && directory.inode() != kRootInode &&
         context.environment.rules >= kRulesSnapshotAncestry;
}

pb::AncestryCheck BeginAncestryCheck(const pb::FileRef& entry) {
  pb::AncestryCheck check;
  check.set_snapshot(entry.snapshot());
  check.mutable_past()->set_at(entry.inode());
  check.mutable_present()->set_at(entry.inode());
  return check;
}

std::optional<uint16_t> AdvanceAncestryCheck(const OperationContext& context,
                                             pb::AncestryCheck* check) {
  const Transaction::Exemption exemption(context.txn);  // kMaxAncestrySteps is the bound
  return AncestryWalk(context, check).Run();
}

bool PassesAncestryCheck(const OperationContext& context, const pb::FileRef& entry) {
  pb::AncestryCheck check =
      context.visit != nullptr ? context.visit->crossing.ancestry() : BeginAncestryCheck(entry);
  return check.snapshot() == entry.snapshot() &&
         !AdvanceAncestryCheck(context, &check).has_value() && !check.failed();
}

}  // namespace openefs::metadata
