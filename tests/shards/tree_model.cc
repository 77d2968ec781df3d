#include "tests/shards/tree_model.h"

#include "absl/strings/str_format.h"
#include "tests/sim/kernel/random.h"

namespace openefs::shards {

std::string ToString(const Operation& operation) {
  constexpr const char* kNames[] = {"mkdir",   "create", "open",    "remove", "rename",
                                    "link",    "chmod",  "spread",  "lookup", "lookupp",
                                    "getattr", "list",   "snapshot"};
  const auto& [op, outcome, asked, answered] = operation;
  return absl::StrFormat(
      "[%d, %d] %s %x/%c from %x/%c mode %o: %s inode %x mode %o nlink %d, %d names", asked,
      answered, kNames[static_cast<int>(op.kind)], op.at, op.name, op.from, op.old_name, op.mode,
      pb::FsError_Name(outcome.error), outcome.inode, outcome.mode, outcome.nlink,
      outcome.names.size());
}

bool TreeModel::Step(const Op& op, const Outcome& outcome) {
  const Errors errors = ErrorsOf(op);
  if (outcome.error != pb::FS_OK) return errors.contains(outcome.error);
  return errors.empty() && Apply(op, outcome);
}

using sim::Mix;

uint64_t TreeModel::HashOfNode(InodeId inode, uint32_t mode) { return Mix(Mix(inode) + mode); }

uint64_t TreeModel::HashOfName(InodeId directory, char name, InodeId inode) {
  return Mix(Mix(Mix(~directory) + name) + inode);
}

uint64_t TreeModel::Hash() const {
  uint64_t sum = 0;
  for (const auto& [inode, node] : nodes_) sum += HashOfNode(inode, node.mode);
  for (const auto& [place, inode] : names_) sum += HashOfName(place.first, place.second, inode);
  return sum;
}

TreeModel::Errors TreeModel::ErrorsOf(const Op& op) const {
  if (!nodes_.contains(op.at) || (op.from != 0 && !nodes_.contains(op.from))) return {pb::FS_STALE};
  const InodeId named = Named(op.at, op.name);
  const bool adds = op.kind == Kind::kMkdir || op.kind == Kind::kCreate || op.kind == Kind::kLink;
  const bool finds = op.kind == Kind::kOpen || op.kind == Kind::kRemove || op.kind == Kind::kLookup;
  Errors errors;
  if (adds && named != 0) errors.insert(pb::FS_EXIST);
  if (finds && named == 0) errors.insert(pb::FS_NOENT);
  if ((adds || op.kind == Kind::kRemove) && IsReadOnly(op.at)) errors.insert(pb::FS_ACCESS);
  if (op.kind == Kind::kOpen && IsDirectory(named)) errors.insert(pb::FS_ISDIR);
  if (op.kind == Kind::kRemove && !NamesIn(named).empty()) errors.insert(pb::FS_NOTEMPTY);
  if (op.kind == Kind::kLookupParent && op.at == kRootInode) errors.insert(pb::FS_NOENT);
  if (op.kind == Kind::kRename) AddErrorsOfRename(op, &errors);
  return errors;
}

void TreeModel::AddErrorsOfRename(const Op& op, Errors* errors) const {
  const InodeId moved = Named(op.from, op.old_name);
  const InodeId replaced = Named(op.at, op.name);
  if (moved == 0) errors->insert(pb::FS_NOENT);
  if (moved == 0 || moved == replaced) return;
  if (IsReadOnly(op.at) || IsReadOnly(op.from) ||
      (IsDirectory(moved) && op.at != op.from && IsReadOnly(moved)))
    errors->insert(pb::FS_ACCESS);
  for (InodeId above = op.at; above != kRootInode; above = nodes_.at(above).parent) {
    if (above == moved) errors->insert(pb::FS_INVAL);
  }
  if (replaced != 0 && IsDirectory(moved) != IsDirectory(replaced))
    errors->insert(IsDirectory(moved) ? pb::FS_NOTDIR : pb::FS_EXIST);
  if (!NamesIn(replaced).empty()) errors->insert(pb::FS_NOTEMPTY);
}

bool TreeModel::Apply(const Op& op, const Outcome& outcome) {
  Node& at = nodes_.at(op.at);
  switch (op.kind) {
    case Kind::kMkdir:
    case Kind::kCreate:
      names_[{op.at, op.name}] = outcome.inode;
      return nodes_.insert({outcome.inode, {.parent = op.kind == Kind::kMkdir ? op.at : 0}}).second;
    case Kind::kOpen:
    case Kind::kLookup:
      return outcome.inode == Named(op.at, op.name);
    case Kind::kRemove:
      Unlink(op.at, op.name);
      return true;
    case Kind::kRename:
      Rename(op);
      return true;
    case Kind::kLink:
      ++nodes_.at(names_[{op.at, op.name}] = op.from).nlink;
      return true;
    case Kind::kChmod:
      at.mode = op.mode;
      return true;
    case Kind::kSpread:
      return true;
    case Kind::kLookupParent:
      return outcome.inode == at.parent;
    case Kind::kGetAttr:
      return outcome.mode == at.mode && (IsDirectory(op.at) || outcome.nlink == at.nlink);
    case Kind::kSnapshot:
      return outcome.inode == Hash();
    case Kind::kList:
      return outcome.names == NamesIn(op.at);
  }
  return false;
}

void TreeModel::Rename(const Op& op) {
  const InodeId moved = Named(op.from, op.old_name);
  if (moved == Named(op.at, op.name)) return;
  if (Named(op.at, op.name) != 0) Unlink(op.at, op.name);
  names_.erase({op.from, op.old_name});
  names_[{op.at, op.name}] = moved;
  if (IsDirectory(moved)) nodes_.at(moved).parent = op.at;
}

void TreeModel::Unlink(InodeId directory, char name) {
  const InodeId inode = names_.extract({directory, name}).mapped();
  if (--nodes_.at(inode).nlink == 0) nodes_.erase(inode);
}

InodeId TreeModel::Named(InodeId directory, char name) const {
  const auto found = names_.find({directory, name});
  return found == names_.end() ? 0 : found->second;
}

std::map<char, InodeId> TreeModel::NamesIn(InodeId directory) const {
  std::map<char, InodeId> names;
  for (auto it = names_.lower_bound({directory, 0});
       it != names_.end() && it->first.first == directory; ++it)
    names[it->first.second] = it->second;
  return names;
}

}  // namespace openefs::shards
