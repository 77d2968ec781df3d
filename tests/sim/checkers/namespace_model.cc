#include "tests/sim/checkers/namespace_model.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "tests/sim/kernel/random.h"

namespace openefs::sim {
namespace {

constexpr uint8_t kForReading = 1;
constexpr uint8_t kForWriting = 2;

constexpr uint32_t kMayRead = 4;
constexpr uint32_t kMayWrite = 2;
constexpr uint32_t kMayExecute = 1;

// Whether the mode grants any of `rights`.
bool Allows(uint32_t mode, User user, uint32_t rights) {
  return user == User::kRoot || ((user == User::kMember ? mode >> 3 : mode) & rights) != 0;
}

// Who may execute a file may read it (RFC 8881 18.16.3).
bool AllowsReading(uint32_t mode, User user) { return Allows(mode, user, kMayRead | kMayExecute); }

// The error of an operation on the data of what is no regular file (RFC 8881 15.1).
pb::FsError DataError(FileKind kind) {
  switch (kind) {
    case FileKind::kDirectory:
      return pb::FS_ISDIR;
    case FileKind::kFifo:
      return pb::FS_WRONG_TYPE;
    case FileKind::kRegular:
      return pb::FS_OK;
  }
  return pb::FS_SERVERFAULT;
}

}  // namespace

NamespaceModel::Opener* NamespaceModel::File::OpenerOf(uint32_t owner) {
  const auto found = std::ranges::find(openers, owner, &Opener::owner);
  return found == openers.end() ? nullptr : &*found;
}

bool NamespaceModel::File::Denies(uint8_t access) const {
  return std::ranges::any_of(openers, [access](const Opener& o) { return (o.deny & access) != 0; });
}

bool NamespaceModel::File::IsOpenBy(uint8_t client) const {
  return std::ranges::find(openers, client, &Opener::client) != openers.end();
}

bool NamespaceModel::Step(const Op& op, const Outcome& outcome) {
  if (op.inode == 0) {
    const uint32_t needed = op.kind == OpKind::kReadDir ? kMayRead : kMayExecute;
    if (!Allows(directory_modes_[op.dir], op.user, needed)) return outcome.error == pb::FS_ACCESS;
    return StepFound(op, outcome);
  }
  File* file = Find(op.inode);
  if (file != nullptr)
    return file->nlink == 0 ? StepOrphan(op, outcome, *file) : StepFound(op, outcome);
  // Only a restore takes an open file away. It ends the opens a moment later.
  const bool is_of_state =
      op.kind == OpKind::kLock || op.kind == OpKind::kUnlock || op.kind == OpKind::kClose;
  if (restored_ && is_of_state) return true;
  return outcome.error == pb::FS_STALE && (restored_ || op.kind == OpKind::kGetAttr);
}

// A file without a name is stale to a client that does not have it open, and only its remover opens
// it again.
bool NamespaceModel::StepOrphan(const Op& op, const Outcome& outcome, const File& file) {
  const bool is_stale = outcome.error == pb::FS_STALE;
  if (op.kind == OpKind::kOpen && op.client != file.remover) return is_stale;
  if (file.IsOpenBy(op.client)) return StepFound(op, outcome);
  return is_stale || (op.may_have_stray_open && StepFound(op, outcome));
}

// The user may search the directory, or the handle names a file.
bool NamespaceModel::StepFound(const Op& op, const Outcome& outcome) {
  switch (op.kind) {
    case OpKind::kCreate:
      return Make(op, outcome, FileKind::kFifo);
    case OpKind::kMkdir:
      return Make(op, outcome, FileKind::kDirectory);
    case OpKind::kOpen:
      return StepOpen(op, outcome);
    case OpKind::kRemove:
      return StepRemove(op, outcome);
    case OpKind::kRename:
      return StepRename(op, outcome);
    case OpKind::kLink:
      return StepLink(op, outcome);
    case OpKind::kSetMode:
      return StepSetMode(op, outcome);
    case OpKind::kWrite:
    case OpKind::kRead:
      return StepData(op, outcome);
    case OpKind::kLock:
      return StepLock(op, outcome);
    case OpKind::kUnlock:
      return StepUnlock(op, outcome);
    case OpKind::kClose:
      return StepClose(op, outcome);
    case OpKind::kSetDirectoryMode:
      directory_modes_[op.dir] = static_cast<uint32_t>(op.value);
      return outcome.error == pb::FS_OK;
    case OpKind::kSnapshot:
      snapshot_ = std::make_shared<const NamespaceModel>(*this);
      return true;
    case OpKind::kRestore:
      Restore();
      return true;
    case OpKind::kLookup:
    case OpKind::kGetAttr:
    case OpKind::kAccess:
      return StepAttributes(op, outcome);
    case OpKind::kReadDir:
      return StepReadDir(op, outcome);
  }
  return false;
}

// A sum, so that the processor works on several parts at once. Each part names what it belongs to.
uint64_t NamespaceModel::Hash() const {
  uint64_t sum = Mix(uint64_t{directory_modes_[0]} << 32 | directory_modes_[1]) + restored_;
  for (size_t place = 0; place < names_.size(); ++place) {
    if (names_[place] != 0) sum += Mix(Mix(names_[place]) + place);
  }
  for (const File& file : files_) {
    uint64_t hash = Mix(~file.inode);
    hash = Mix(hash ^ (uint64_t{file.nlink} << 32 | file.mode));
    hash = Mix(hash ^ (uint64_t{file.remover} << 8 | static_cast<uint64_t>(file.kind)));
    hash = Mix(hash ^ file.content);
    for (const Opener& opener : file.openers) hash = Mix(hash ^ std::bit_cast<uint64_t>(opener));
    sum += hash;
  }
  return sum;
}

NamespaceModel::File* NamespaceModel::Find(uint64_t inode) {
  const auto found = std::lower_bound(files_.begin(), files_.end(), inode,
                                      [](const File& f, uint64_t i) { return f.inode < i; });
  return found != files_.end() && found->inode == inode && inode != 0 ? &*found : nullptr;
}

// A new file has a number that none had before; one that is there now is told here, one that was
// there earlier by the checker of the store.
bool NamespaceModel::Make(const Op& op, const Outcome& outcome, FileKind kind) {
  if (Named(op.dir, op.name) != nullptr) return outcome.error == pb::FS_EXIST;
  if (outcome.error != pb::FS_OK || outcome.inode == 0) return false;
  if (Find(outcome.inode) != nullptr) return false;
  File file;
  file.inode = outcome.inode;
  file.kind = kind;
  file.nlink = kind == FileKind::kDirectory ? 2 : 1;
  file.mode = kModeOfNew;
  file.is_remembered = op.keeps_handle;
  const auto place = std::lower_bound(files_.begin(), files_.end(), file.inode,
                                      [](const File& f, uint64_t i) { return f.inode < i; });
  files_.insert(place, file);
  At(op.dir, op.name) = outcome.inode;
  return true;
}

void NamespaceModel::Unlink(uint8_t client, uint32_t dir, uint32_t name) {
  const uint64_t inode = At(dir, name);
  At(dir, name) = 0;
  File* file = Find(inode);
  file->nlink = file->kind == FileKind::kDirectory ? 0 : file->nlink - 1;
  if (file->nlink == 0) file->remover = client;
  DropIfGone(inode);
}

void NamespaceModel::DropIfGone(uint64_t inode) {
  const File* file = Find(inode);
  if (!file->IsGone() || file->is_remembered) return;
  files_.erase(files_.begin() + (file - files_.data()));
}

// Opens of the files that the snapshot has go on.
void NamespaceModel::Restore() {
  std::vector<File> files = snapshot_->files_;
  for (File& file : files) {
    const File* live = Find(file.inode);
    if (live != nullptr) file.openers = live->openers;
  }
  files_ = std::move(files);
  names_ = snapshot_->names_;
  directory_modes_ = snapshot_->directory_modes_;
  restored_ = true;
}

bool NamespaceModel::StepOpen(const Op& op, const Outcome& outcome) {
  File* file = Target(op);
  const bool created = file == nullptr;
  if (created && op.finds) return outcome.error == pb::FS_NOENT;
  if (created && !Make(op, outcome, FileKind::kRegular)) return false;
  if (!created && op.exclusive) return outcome.error == pb::FS_EXIST;
  return outcome.created == created && OpenExisting(op, outcome, Target(op));
}

bool NamespaceModel::OpenExisting(const Op& op, const Outcome& outcome, File* file) {
  if (file->kind != FileKind::kRegular) return outcome.error == DataError(file->kind);
  const bool may_write = op.only_reads || Allows(file->mode, op.user, kMayWrite);
  if (!AllowsReading(file->mode, op.user) || !may_write) return outcome.error == pb::FS_ACCESS;
  const uint8_t access = op.only_reads ? kForReading : kForReading | kForWriting;
  const auto deny =
      static_cast<uint8_t>((op.denies ? kForWriting : 0) | (op.denies_reads ? kForReading : 0));
  const bool conflicts = std::ranges::any_of(file->openers, [&](const Opener& other) {
    return other.owner != op.owner && ((other.deny & access) != 0 || (other.access & deny) != 0);
  });
  if (conflicts) return outcome.error == pb::FS_SHARE_DENIED;
  if (outcome.error != pb::FS_OK || outcome.inode != file->inode) return false;
  if (op.only_reads && (outcome.mode != file->mode || outcome.nlink != file->nlink)) return false;
  if (file->OpenerOf(op.owner) == nullptr) {
    file->openers.insert(std::ranges::lower_bound(file->openers, op.owner, {}, &Opener::owner),
                         {.owner = op.owner, .client = op.client});
  }
  file->OpenerOf(op.owner)->access |= access;
  file->OpenerOf(op.owner)->deny |= deny;
  return true;
}

bool NamespaceModel::StepRemove(const Op& op, const Outcome& outcome) {
  if (Named(op.dir, op.name) == nullptr) return outcome.error == pb::FS_NOENT;
  if (outcome.error != pb::FS_OK) return false;
  Unlink(op.client, op.dir, op.name);
  return true;
}

bool NamespaceModel::StepRename(const Op& op, const Outcome& outcome) {
  const File* file = Named(op.dir, op.name);
  if (file == nullptr) return outcome.error == pb::FS_NOENT;
  const uint64_t inode = file->inode;
  const bool directory = file->kind == FileKind::kDirectory;
  if (const File* old = Named(op.to_dir, op.to_name)) {
    const bool old_directory = old->kind == FileKind::kDirectory;
    // Two names of one file: nothing happens (RFC 8881 18.26.3).
    if (old->inode == inode) return outcome.error == pb::FS_OK;
    if (directory && !old_directory) return outcome.error == pb::FS_NOTDIR;
    if (!directory && old_directory) return outcome.error == pb::FS_EXIST;
    Unlink(op.client, op.to_dir, op.to_name);
  }
  At(op.dir, op.name) = 0;
  At(op.to_dir, op.to_name) = inode;
  return outcome.error == pb::FS_OK;
}

bool NamespaceModel::StepLink(const Op& op, const Outcome& outcome) {
  File* file = Named(op.dir, op.name);
  if (file == nullptr) return outcome.error == pb::FS_NOENT;
  if (file->kind == FileKind::kDirectory) return outcome.error == pb::FS_ISDIR;
  if (At(op.to_dir, op.to_name) != 0) return outcome.error == pb::FS_EXIST;
  ++file->nlink;
  At(op.to_dir, op.to_name) = file->inode;
  return outcome.error == pb::FS_OK;
}

bool NamespaceModel::StepSetMode(const Op& op, const Outcome& outcome) {
  File* file = Named(op.dir, op.name);
  if (file == nullptr) return outcome.error == pb::FS_NOENT;
  file->mode = static_cast<uint32_t>(op.value);
  return outcome.error == pb::FS_OK;
}

bool NamespaceModel::StepData(const Op& op, const Outcome& outcome) {
  File* file = Target(op);
  if (file == nullptr) return outcome.error == pb::FS_NOENT;
  if (file->kind != FileKind::kRegular) return outcome.error == DataError(file->kind);
  const bool reads = op.kind == OpKind::kRead;
  if (op.inode == 0) {
    if (file->Denies(reads ? kForReading : kForWriting))
      return outcome.error == pb::FS_SHARE_DENIED;
    if (!AllowsReading(file->mode, op.user)) return outcome.error == pb::FS_ACCESS;
  }
  if (outcome.error != pb::FS_OK) return false;
  if (reads) return outcome.value == file->content;
  file->content = op.value;
  return true;
}

bool NamespaceModel::StepLock(const Op& op, const Outcome& outcome) {
  File* file = Find(op.inode);
  Opener* opener = file->OpenerOf(op.owner);
  if (opener == nullptr) return false;
  const Lock wanted = op.only_reads ? Lock::kShared : Lock::kExclusive;
  for (const Opener& other : file->openers) {
    if (other.owner == op.owner || other.lock == Lock::kNone) continue;
    if (std::max(other.lock, wanted) == Lock::kExclusive) return outcome.error == pb::FS_DENIED;
  }
  opener->lock = wanted;
  return outcome.error == pb::FS_OK;
}

bool NamespaceModel::StepUnlock(const Op& op, const Outcome& outcome) {
  Opener* opener = Find(op.inode)->OpenerOf(op.owner);
  if (opener == nullptr || opener->lock == Lock::kNone) return false;
  opener->lock = Lock::kNone;
  return outcome.error == pb::FS_OK;
}

// Locks go with the open they stand on.
bool NamespaceModel::StepClose(const Op& op, const Outcome& outcome) {
  File* file = Find(op.inode);
  const Opener* opener = file->OpenerOf(op.owner);
  if (opener == nullptr || outcome.error != pb::FS_OK) return false;
  file->openers.erase(opener);
  DropIfGone(op.inode);
  return true;
}

bool NamespaceModel::StepAttributes(const Op& op, const Outcome& outcome) {
  const File* file = Target(op);
  if (file == nullptr) return outcome.error == pb::FS_NOENT;
  if (outcome.error != pb::FS_OK) return false;
  if (op.kind == OpKind::kAccess)
    return (outcome.value != 0) == Allows(file->mode, op.user, kMayRead);
  return outcome.inode == file->inode && outcome.kind == file->kind &&
         outcome.nlink == file->nlink && outcome.mode == file->mode;
}

bool NamespaceModel::StepReadDir(const Op& op, const Outcome& outcome) {
  std::vector<std::pair<uint32_t, uint64_t>> names;
  std::vector<uint32_t> modes;
  for (uint32_t name = 0; name < kMaxNames; ++name) {
    const File* file = Named(op.dir, name);
    if (file == nullptr) continue;
    names.emplace_back(name, file->inode);
    if (!outcome.modes.empty()) modes.push_back(file->mode);
  }
  return outcome.error == pb::FS_OK && outcome.names == names && outcome.modes == modes;
}

}  // namespace openefs::sim
