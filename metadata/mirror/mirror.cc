#include "metadata/mirror/mirror.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/files.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "common/text.h"
#include "metadata/schema/blobs.h"

namespace openefs::metadata {
namespace {

// What the loss of the node's disk loses. Each write costs the data disk a sync.
constexpr int64_t kMirrorFollowMs = 200;
constexpr int64_t kMirrorTendMs = 500;
constexpr int64_t kMirrorRetryMs = 3'000;
// A new copy also replaces one that has rotted, and drops deleted rows and old keys.
constexpr int64_t kMirrorRenewMs = int64_t{24} * 3'600'000;
// After a copy, so many times its duration pass before the next one.
constexpr int64_t kRestPerCopyTime = 4;
// A log is renewed at a quarter of the stores' size, which bounds both the copying per entry and
// the replay. Small stores wait for this size, or for less on a small disk.
constexpr uint64_t kLeastMirrorLogBytes = uint64_t{256} << 20;
constexpr uint64_t kRoomBesideCopyBytes = uint64_t{160} << 20;

uint64_t VolumeOf(const std::string& path) {
  struct stat found {};
  return ::stat(path.c_str(), &found) == 0 ? found.st_dev : 0;
}

bool CannotGoOn(const absl::Status& status) {
  return absl::IsOutOfRange(status) || absl::IsAborted(status);
}

}  // namespace

void Mirror::Start() {
  {
    const MutexLock lock(mu_);
    progress_.in_step_ms = clock_.MonotonicMs();
  }
  follower_.Start("meta-mirror", 0, [this] { return Follow() ? kMirrorFollowMs : 0; });
  builder_.Start("meta-copy", 0, [this] {
    Tend();
    return kMirrorTendMs;
  });
}

void Mirror::Stop() {
  constexpr int kLastWrites = 16;
  if (!follower_.Stop()) return;
  for (int i = 0; i < kLastWrites && !Follow();) ++i;
  builder_.Stop();
}

// ---- what others see

Mirror::Progress Mirror::progress() const {
  const MutexLock lock(mu_);
  return progress_;
}

pb::MetadataNodeStatus::Mirror Mirror::Status() const {
  using Report = pb::MetadataNodeStatus::Mirror;
  const Progress now = progress();
  Report report;
  if (!now.is_needed) return report;
  const absl::Status& problem = now.renewing.ok() ? now.following : now.renewing;
  report.set_state(!problem.ok()      ? Report::FAILING
                   : !now.is_verified ? Report::COPYING
                                      : Report::FOLLOWING);
  report.set_directory(source_.files.mirror_directory);
  report.set_problem(ToValidUtf8(std::string(problem.message())));
  if (!now.copy.empty()) report.set_lag_ms(clock_.MonotonicMs() - now.in_step_ms);
  report.set_volume_id(now.volume_id);
  report.set_shares_volume(now.shares_volume);
  for (const std::string& path : now.replaced) report.add_replaced(path);
  return report;
}

bool Mirror::CanRepair() const {
  const Progress now = progress();
  return now.is_verified && now.following.ok() && !IsFarBehind();
}

bool Mirror::IsFarBehind() const {
  const Progress now = progress();
  return !now.copy.empty() &&
         clock_.MonotonicMs() - now.in_step_ms > static_cast<int64_t>(kCollectDelayMs / 2);
}

// ---- following the log

bool Mirror::Follow() {
  const MutexLock followers(followers_mu_);
  if (current_ == nullptr && next_ == nullptr) return true;
  const std::vector<GroupId> groups = source_.groups();
  bool is_done = true;
  if (next_ != nullptr) {
    const absl::StatusOr<bool> advanced = next_->Advance(groups);
    if (!advanced.ok()) next_ = nullptr;
    is_done = advanced.value_or(true);
  }
  if (current_ == nullptr) return is_done;
  const int64_t began_ms = clock_.MonotonicMs();
  const absl::StatusOr<bool> advanced = current_->Advance(groups);
  is_ahead_ = absl::IsAborted(advanced.status());
  if (CannotGoOn(advanced.status())) current_ = nullptr;
  const MutexLock lock(mu_);
  if (!advanced.ok() && progress_.following.ok())
    Log(LogLevel::kError, "metadata.mirror_behind", {{"why", advanced.status().ToString()}});
  progress_.following = advanced.status();
  if (advanced.value_or(false)) progress_.in_step_ms = began_ms;
  return is_done && advanced.value_or(true);
}

// ---- making copies

void Mirror::Tend() {
  const replication::GroupStatus system = source_.node->Status(kSystemGroup);
  const auto has_other_voters = [this](GroupId id) {
    const replication::GroupStatus group = source_.node->Status(id);
    return group.configuration.voters.size() > 1 && group.configuration_committed &&
           !group.configuration.joint();
  };
  if (system.leader == 0) return;  // the node takes no part, so its state may be wrong
  if (std::ranges::all_of(source_.groups(), has_other_voters)) return Retire();
  NoteVolume();
  const int64_t began_ms = clock_.MonotonicMs();
  if (began_ms < next_copy_ms_) return;
  absl::Status status = has_adopted_ ? absl::OkStatus() : Adopt();
  if (status.ok() && !NeedsNewCopy()) return;
  if (status.ok()) status = MakeCopy();
  const int64_t now_ms = clock_.MonotonicMs();
  next_copy_ms_ = now_ms + std::max(kMirrorRetryMs, kRestPerCopyTime * (now_ms - began_ms));
  if (absl::IsCancelled(status)) return;
  const MutexLock lock(mu_);
  if (!status.ok() && progress_.renewing.ok())
    Log(LogLevel::kError, "metadata.mirror_not_copied", {{"why", status.ToString()}});
  progress_.renewing = status;
}

void Mirror::Retire() {
  if (!progress().is_needed) return;
  {
    const MutexLock followers(followers_mu_);
    current_ = nullptr;
    next_ = nullptr;
    const MutexLock lock(mu_);
    progress_ = {.is_needed = false};
  }
  RemoveMirrorCopies(source_.files, "", /*keeps_complete=*/false).IgnoreError();
}

void Mirror::NoteVolume() {
  const std::filesystem::path mirror(source_.files.mirror_directory);
  const uint64_t volume = VolumeOf(mirror.parent_path());
  const bool is_shared = volume == VolumeOf(source_.files.directory);
  std::vector<std::string> replaced = FindStoresSetAside(source_.files.directory);
  const MutexLock lock(mu_);
  progress_.is_needed = true;
  progress_.volume_id = volume;
  progress_.shares_volume = is_shared;
  progress_.replaced = std::move(replaced);
}

// Goes on with the copy that an earlier process has left. One that is damaged is only replaced.
absl::Status Mirror::Adopt() {
  const NodeFiles& files = source_.files;
  const absl::StatusOr<std::string> copy = FindMirrorCopy(files);
  if (!copy.ok()) return absl::OkStatus();  // its disk may be mounted later
  const std::string incarnation = IncarnationIn(*copy, files.node_id);
  if (!incarnation.empty() && incarnation != source_.node->State().incarnation) {
    return absl::FailedPreconditionError(
        *copy +
        " has the metadata of an earlier directory of this node: recover it, or move it away");
  }
  has_adopted_ = true;
  const auto size_of_key = [](const std::string& directory) {
    return ReadSmallFile(absl::StrCat(directory, "/", kNodeKeyFile)).value_or("").size();
  };
  const bool has_new_key = size_of_key(files.directory) > size_of_key(*copy);
  if (has_new_key) OPENEFS_RETURN_IF_ERROR(CopyIdentityFile(files.directory, *copy, kNodeKeyFile));
  const absl::StatusOr<LogPositions> ends = FindEndsOfCopy(*copy, source_.node_key);
  {
    const MutexLock followers(followers_mu_);
    if (ends.ok())
      current_ = std::make_unique<LogFollower>(source_.node, *copy, source_.node_key, *ends);
    const MutexLock lock(mu_);
    progress_.copy = *copy;
  }
  Follow();
  absl::Status intact = CheckIdentityFiles(files, *copy);
  if (intact.ok()) intact = VerifyMirrorStores(*copy, source_.node_key);
  if (!intact.ok()) Log(LogLevel::kError, "metadata.mirror_damaged", {{"why", intact.ToString()}});
  renew_ms_ = clock_.MonotonicMs() + (has_new_key ? 0 : kMirrorRenewMs);
  const MutexLock lock(mu_);
  progress_.is_verified = intact.ok();
  progress_.renewing = intact;
  return absl::OkStatus();
}

bool Mirror::NeedsNewCopy() {
  const Progress now = progress();
  {
    const MutexLock followers(followers_mu_);
    if (current_ == nullptr) return true;
  }
  if (!now.is_verified || !now.renewing.ok() || clock_.MonotonicMs() >= renew_ms_ ||
      !IsCompleteCopy(now.copy))
    return true;
  // It changes when a group comes or goes.
  if (CheckIdentityFile(source_.files, source_.files.directory, kIdentityFile).ok() &&
      !CopyIdentityFile(source_.files.directory, now.copy, kIdentityFile).ok())
    return true;
  std::error_code unknown;
  const uint64_t small_disk_bytes = std::filesystem::space(now.copy, unknown).capacity / 64;
  const uint64_t log_bytes = BytesBelow(LogDirectoryIn(now.copy));
  return log_bytes > std::min(kLeastMirrorLogBytes, small_disk_bytes) &&
         log_bytes > BytesBelow(now.copy) / 5;
}

absl::Status Mirror::CheckRoom() const {
  uint64_t needed = kRoomBesideCopyBytes;
  for (const GroupId id : source_.groups())
    needed += BytesBelow(GroupDirectory(source_.files.directory, id));
  const std::filesystem::path mirror(source_.files.mirror_directory);
  const uint64_t free = PosixFileSystem()->FreeBytes(mirror.parent_path()).value_or(UINT64_MAX);
  if (free >= needed) return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat(
      "a new copy needs ", needed >> 20, " MiB, and its disk has ", free >> 20, " MiB free"));
}

absl::Status Mirror::CopyStores(const std::string& copy, const LogPositions& starts) {
  const std::function<bool()> stops = [this] { return builder_.signal()->Stopped(); };
  LogPositions stores;
  for (const auto& [group, start] : starts) {
    const std::string path = GroupDirectory(copy, group);
    OPENEFS_RETURN_IF_ERROR(source_.duplicate(group, path, stops));
    OPENEFS_ASSIGN_OR_RETURN(stores[group].index, VerifyGroupStore(path, source_.node_key));
    if (stores[group].index < start.index)
      return absl::InternalError(path + " lacks entries that were applied");
  }
  // The old copy must not be given up for one that has less.
  for (bool has_all = false; !has_all;) {
    const MutexLock followers(followers_mu_);
    if (stops()) return absl::CancelledError("stopping");
    if (next_ == nullptr) return absl::UnavailableError("its disk is full, failing or too slow");
    OPENEFS_ASSIGN_OR_RETURN(has_all, next_->Advance(source_.groups()));
  }
  return CompleteMirrorCopy(copy, stores);
}

// The log is followed from before the stores are copied, so it continues each of them.
absl::Status Mirror::MakeCopy() {
  const NodeFiles& files = source_.files;
  OPENEFS_RETURN_IF_ERROR(RemoveMirrorCopies(files, "", /*keeps_complete=*/true));
  OPENEFS_RETURN_IF_ERROR(CheckRoom());
  OPENEFS_ASSIGN_OR_RETURN(const std::string copy, BeginMirrorCopy(files));
  has_adopted_ = true;
  LogPositions starts;
  for (const GroupId id : source_.groups())
    starts[id].index = source_.node->Status(id).applied_index;
  {
    const MutexLock followers(followers_mu_);
    next_ = std::make_unique<LogFollower>(source_.node, copy, source_.node_key, starts);
  }
  const absl::Status copied = CopyStores(copy, starts);
  std::string ahead;
  {
    const MutexLock followers(followers_mu_);
    std::unique_ptr<LogFollower> follower = std::move(next_);
    if (copied.ok()) {
      current_ = std::move(follower);
      const MutexLock lock(mu_);
      if (std::exchange(is_ahead_, false)) ahead = progress_.copy;
      progress_.copy = copy;
      progress_.is_verified = true;
      progress_.following = absl::OkStatus();
      progress_.in_step_ms = clock_.MonotonicMs();
    }
  }
  if (!copied.ok()) {
    RemoveMirrorCopies(files, "", /*keeps_complete=*/true).IgnoreError();
    return copied;
  }
  renew_ms_ = clock_.MonotonicMs() + kMirrorRenewMs;
  Log(LogLevel::kInfo, "metadata.mirror_copied", {{"directory", copy}});
  if (!ahead.empty()) OPENEFS_RETURN_IF_ERROR(SetAside(ahead));
  return RemoveMirrorCopies(files, copy, /*keeps_complete=*/false);
}

}  // namespace openefs::metadata
