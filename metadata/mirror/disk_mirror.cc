#include "metadata/mirror/disk_mirror.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <future>
#include <system_error>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/file_system.h"
#include "common/log.h"
#include "common/paths.h"
#include "common/return_if_error.h"
#include "common/thread_priority.h"
#include "metadata/mirror/copy_history.h"
#include "metadata/mirror/witness.h"

namespace openefs::metadata {
namespace {

constexpr int64_t kDiskMirrorTendMs = 500;
constexpr int64_t kMirrorRetryMs = 3'000;
// The witness is synced every few seconds. A copy that is being made can delay that.
constexpr int64_t kHungWitnessMs = 30'000;
// A new copy drops deleted rows and old keys.
constexpr int64_t kMirrorRenewMs = int64_t{24} * 3'600'000;
// After a copy or a scrub, so many times its duration pass before the next one.
constexpr int64_t kRestPerCopyTime = 4;
constexpr int64_t kRestPerScrubTime = 100;
constexpr int64_t kLeastScrubRestMs = 600'000;
// A log is renewed at a quarter of the stores' size, which bounds both the copying per entry and
// the replay. Small stores wait for this size, or for less on a small disk. Twins count.
constexpr uint64_t kLeastMirrorLogBytes = uint64_t{512} << 20;
constexpr uint64_t kRoomBesideCopyBytes = uint64_t{160} << 20;

// The builder's own thread keeps its priority, because the followers that it starts inherit it.
absl::Status InBackground(const std::function<absl::Status()>& work) {
  return std::async(std::launch::async,
                    [&work] {
                      RunInBackground();
                      return work();
                    })
      .get();
}

// A thread that hangs on a disk outlives even SIGKILL. Without the process's descriptors, it keeps
// neither the node's lock nor its port from the next process.
void GiveUpProcessDescriptors() {
  (void)::close_range(STDERR_FILENO + 1, ~0U, CLOSE_RANGE_UNSHARE);  // since Linux 5.9
}

}  // namespace

DiskMirror::DiskMirror(const MirrorSource* source, NodeFiles files)
    : source_(*source),
      files_(std::move(files)),
      report_{.directory = files_.mirror_directory, .current_ms = source->clock->MonotonicMs()},
      attested_ms_(source->clock->MonotonicMs()) {
  witness_.Start("meta-witness", 0, [this, is_first = true]() mutable {
    if (std::exchange(is_first, false)) GiveUpProcessDescriptors();
    Attest();
    return kDiskMirrorTendMs;
  });
  builder_.StartEvery("meta-copy", kDiskMirrorTendMs, [this] { Tend(); });
}

// The last witness has the stamp of the node's stop.
DiskMirror::~DiskMirror() {
  builder_.Stop();
  witness_.Stop();
  std::thread([this] {
    GiveUpProcessDescriptors();
    Attest();
  }).join();
  SetCopy("", nullptr);
}

void DiskMirror::SetDuty(Duty duty) {
  if (duty_.exchange(duty) == duty) return;
  if (const MutexLock lock(mu_); duty == Duty::kBuild) copying_ = absl::OkStatus();
  witness_.Wake();
  builder_.Wake();
}

DiskMirror::Report DiskMirror::report() const {
  const MutexLock lock(mu_);
  Report report = report_;
  if (source_.clock->MonotonicMs() - attested_ms_ > kHungWitnessMs)
    report.disk = absl::DeadlineExceededError("its disk hangs");
  if (follower_ != nullptr) {
    const LogFollower::State state = follower_->state();
    report.is_in_step = state.is_in_step;
    report.current_ms = state.current_ms;
    report.problem = state.trouble;
  }
  report.problem.Update(report.disk);
  report.problem.Update(copying_);
  return report;
}

// ---- the witness

void DiskMirror::Attest() {
  const Duty duty = duty_;
  absl::Status status;
  bool is_trusted = false;
  const std::string disk = std::filesystem::path(files_.mirror_directory).parent_path();
  if (duty == Duty::kWait) {
    // The node's state may be wrong.
  } else if (!HasMirrorDisk(files_)) {
    status = absl::NotFoundError(disk + " is not mounted, or its data node has not started");
  } else {
    status = RenewWitness(duty == Duty::kRetire);
    is_trusted = !absl::IsAborted(status);
  }
  const uint64_t volume = is_trusted ? VolumeIdOf(disk) : 0;
  const bool is_another = volume != report().volume_id;
  const DiskNames disks = is_another && is_trusted ? DisksBeneath(disk) : DiskNames();
  const bool shares = !disks.empty() && MayShareDisk(disks, DisksBeneath(files_.directory));
  const MutexLock lock(mu_);
  if (is_another) {
    report_.volume_id = volume;
    report_.disks = disks;
    report_.shares_disk = shares;
  }
  report_.disk = status;
  report_.is_examined |= !status.ok();
  attested_ms_ = source_.clock->MonotonicMs();
  if (std::exchange(is_trusted_, is_trusted) != is_trusted || absl::IsAborted(status))
    builder_.Wake();
}

// ABORTED: the witness has seen more than the node has.
absl::Status DiskMirror::RenewWitness(bool retires) {
  const std::optional<pb::MetadataWitness> found = ReadWitness(files_);
  const std::string seen = found.has_value() ? found->stamp().SerializeAsString() : witnessed_;
  if (seen != witnessed_ && HasSeenMore(*found, files_)) {
    return absl::AbortedError(OutdatedError(files_).message());
  }
  witnessed_ = seen;
  const std::optional<pb::DiskStamp> stamp = source_.node->DurableStamp();
  if (!stamp.has_value() || (retires && (!found.has_value() || found->is_retired())))
    return absl::OkStatus();
  if (!retires && found.has_value() && found->stamp().time_ms() == stamp->time_ms())
    return absl::OkStatus();
  pb::MetadataWitness witness;
  witness.set_cluster_id(files_.cluster_id);
  witness.set_node_id(files_.node_id);
  witness.set_incarnation(source_.node->State().incarnation);
  *witness.mutable_stamp() = *stamp;
  for (const GroupId id : source_.groups())
    (*witness.mutable_applied())[id] = source_.node->Status(id).applied_index;
  witness.set_is_retired(retires);
  witness.set_life(source_.node->Status(kSystemGroup).life);
  OPENEFS_RETURN_IF_ERROR(WriteWitness(files_, witness));
  witnessed_ = stamp->SerializeAsString();
  return absl::OkStatus();
}

// ---- the copy

std::optional<LogFollower::State> DiskMirror::FollowerState() const {
  const MutexLock lock(mu_);
  if (follower_ == nullptr) return std::nullopt;
  return follower_->state();
}

// The old follower ends outside the lock.
void DiskMirror::SetCopy(std::string copy, std::shared_ptr<LogFollower> follower) {
  copy_ = std::move(copy);
  const MutexLock lock(mu_);
  if (follower_ != nullptr) report_.current_ms = follower_->state().current_ms;
  follower_.swap(follower);
  report_.has_copy = !copy_.empty();
  report_.is_verified &= report_.has_copy;
}

void DiskMirror::Tend() {
  if (absl::IsAborted(report().disk)) return source_.on_outdated(OutdatedError(files_));
  if (const MutexLock lock(mu_); !is_trusted_) has_adopted_ = false;
  if (const MutexLock lock(mu_); !is_trusted_) return;
  const Duty duty = duty_;
  const int64_t began_ms = source_.clock->MonotonicMs();
  if (began_ms < next_copy_ms_ && !has_adopted_) return;
  absl::Status status = has_adopted_ ? absl::OkStatus() : Adopt();
  if (status.ok()) {
    if (duty == Duty::kClear || duty == Duty::kRetire) return Clear();
    if (FollowerState().has_value() && began_ms >= scrub_ms_) {
      const bool is_intact = InBackground([this] { return Scrub(); }).ok();
      const MutexLock lock(mu_);
      report_.is_verified = is_intact;
    }
    if (duty != Duty::kBuild || began_ms < next_copy_ms_ || !NeedsNewCopy()) return;
    status = MakeCopy();
  }
  const int64_t now_ms = source_.clock->MonotonicMs();
  next_copy_ms_ = now_ms + std::max(kMirrorRetryMs, kRestPerCopyTime * (now_ms - began_ms));
  if (absl::IsCancelled(status)) return;
  const MutexLock lock(mu_);
  if (!status.ok() && copying_.ok())
    Log(LogLevel::kError, "metadata.mirror_not_copied", {{"why", status.ToString()}});
  copying_ = status;
  report_.is_examined = true;
}

// Goes on with the copy that is on the disk. One that cannot go on stays until it is replaced.
absl::Status DiskMirror::Adopt() {
  is_clear_ = false;
  SetCopy("", nullptr);
  const std::string copy = FindMirrorCopy(files_).value_or("");
  std::shared_ptr<LogFollower> follower;
  if (!copy.empty()) {
    const std::string incarnation = IncarnationIn(copy, files_.node_id);
    if (!incarnation.empty() && incarnation != source_.node->State().incarnation) {
      return absl::FailedPreconditionError(
          copy +
          " has the metadata of an earlier directory of this node: recover it, or move it away");
    }
    const absl::StatusOr<CopyTail> tail = ReadCopyTail(copy, source_.node_key);
    const Standing standing = tail.ok()
                                  ? StandingOf(OwnLogsOf(*source_.node, files_.node_id), *tail)
                                  : Standing::kHasLeftCopy;
    if (standing == Standing::kHasLostEntries) {
      source_.on_outdated(OutdatedError(files_));
      return OutdatedError(files_);
    }
    const auto size_of_key = [](const std::string& directory) {
      return ReadIdentityFile(directory, kNodeKeyFile).value_or("").size();
    };
    const bool has_new_key = size_of_key(files_.directory) > size_of_key(copy);
    if (has_new_key) OPENEFS_RETURN_IF_ERROR(RenewFileOfCopy(files_, copy, kNodeKeyFile));
    const int64_t age_ms = std::max<int64_t>(source_.clock->WallMs() - ProtectedSinceMs(copy), 0);
    renew_ms_ = source_.clock->MonotonicMs() + (has_new_key ? 0 : kMirrorRenewMs - age_ms);
    if (standing == Standing::kHasAll) {
      follower = std::make_shared<LogFollower>(&source_, copy, tail->ends);
      follower->Join();
    }
  }
  SetCopy(copy, std::move(follower));
  has_adopted_ = true;
  scrub_ms_ = 0;
  const MutexLock lock(mu_);
  report_.is_examined = true;
  copying_ = absl::OkStatus();
  return absl::OkStatus();
}

absl::Status DiskMirror::Scrub() {
  const int64_t began_ms = source_.clock->MonotonicMs();
  const LogPositions written = FollowerState().value_or(LogFollower::State()).ends;
  absl::Status intact = MendCopy(copy_, [this] { return builder_.signal()->Stopped(); });
  if (absl::IsCancelled(intact)) return intact;
  intact.Update(CheckIdentityFiles(files_, copy_));
  if (intact.ok()) intact = VerifyMirrorStores(copy_, source_.node_key);
  if (intact.ok()) {
    absl::StatusOr<CopyTail> tail = ReadCopyTail(copy_, source_.node_key);
    intact = tail.status();
    if (tail.ok() && !Reaches(tail->ends, written))
      intact = absl::DataLossError("its log has a gap");
  }
  if (!intact.ok()) {
    Log(LogLevel::kError, "metadata.mirror_damaged", {{"copy", copy_}, {"why", intact.ToString()}});
  }
  const int64_t now_ms = source_.clock->MonotonicMs();
  scrub_ms_ = now_ms + std::max(kLeastScrubRestMs, kRestPerScrubTime * (now_ms - began_ms));
  return intact;
}

void DiskMirror::Clear() {
  if (is_clear_) return;
  SetCopy("", nullptr);
  is_clear_ = RemoveMirrorCopies(files_, "", /*keeps_complete=*/false).ok();
  const MutexLock lock(mu_);
  copying_ = absl::OkStatus();
}

bool DiskMirror::NeedsNewCopy() {
  const std::optional<LogFollower::State> follower = FollowerState();
  if (const MutexLock lock(mu_); !report_.is_verified || !copying_.ok()) return true;
  if (!follower.has_value() || follower->has_ended || !IsCompleteCopy(copy_) ||
      source_.clock->MonotonicMs() >= renew_ms_)
    return true;
  std::error_code unknown;
  const uint64_t small_disk_bytes = std::filesystem::space(copy_, unknown).capacity / 32;
  const uint64_t log_bytes = BytesBelow(LogDirectoryIn(copy_));
  return log_bytes > std::min(kLeastMirrorLogBytes, small_disk_bytes) &&
         log_bytes > BytesBelow(copy_) / 3;
}

absl::Status DiskMirror::CheckRoom() const {
  uint64_t stores = 0;
  for (const GroupId id : source_.groups())
    stores += BytesBelow(GroupDirectory(files_.directory, id));
  const uint64_t needed = kRoomBesideCopyBytes + stores + stores / 16;  // with their parity
  const std::filesystem::path mirror(files_.mirror_directory);
  const uint64_t free = PosixFileSystem()->FreeBytes(mirror.parent_path()).value_or(UINT64_MAX);
  if (free >= needed) return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat(
      "a new copy needs ", needed >> 20, " MiB, and its disk has ", free >> 20, " MiB free"));
}

absl::Status DiskMirror::FillCopy(const std::string& copy, const LogPositions& starts,
                                  LogFollower& follower) {
  constexpr int64_t kLookMs = 10;
  const std::function<bool()> stops = [this] {
    return builder_.signal()->Stopped() || duty_ != Duty::kBuild;
  };
  LogPositions stores;
  for (const auto& [group, start] : starts) {
    const std::string path = GroupDirectory(copy, group);
    OPENEFS_RETURN_IF_ERROR(source_.duplicate(group, path, stops));
    OPENEFS_ASSIGN_OR_RETURN(stores[group], VerifyGroupStore(path, source_.node_key));
    if (stores[group] < start)
      return absl::InternalError(path + " lacks entries that were applied");
    OPENEFS_RETURN_IF_ERROR(ProtectStoreOfCopy(copy, group, stops));
  }
  // A recovery takes the newest complete copy, so it must have all that the old one has.
  follower.Join();
  for (LogFollower::State state; !(state = follower.state()).is_in_step;) {
    OPENEFS_RETURN_IF_ERROR(state.trouble);
    if (state.has_ended) return absl::UnavailableError("its disk is too slow");
    if (stops() || !builder_.signal()->Sleep(kLookMs)) return absl::CancelledError("stopping");
  }
  return CompleteMirrorCopy(copy, stores);
}

// The log is followed from before the stores are copied, so it continues each of them.
absl::Status DiskMirror::MakeCopy() {
  is_clear_ = false;
  if (!IsCompleteCopy(copy_)) SetCopy("", nullptr);  // the new one may get its name
  OPENEFS_RETURN_IF_ERROR(RemoveMirrorCopies(files_, "", /*keeps_complete=*/true));
  OPENEFS_RETURN_IF_ERROR(CheckRoom());
  OPENEFS_ASSIGN_OR_RETURN(const std::string copy, BeginMirrorCopy(files_));
  LogPositions starts;
  for (const GroupId id : source_.groups()) starts[id] = source_.node->Status(id).applied_index;
  auto follower = std::make_shared<LogFollower>(&source_, copy, starts);
  absl::Status filled = InBackground([&] { return FillCopy(copy, starts, *follower); });
  if (!filled.ok()) {
    follower = nullptr;
    RemoveMirrorCopy(copy).IgnoreError();
    return filled;
  }
  SetCopy(copy, std::move(follower));
  {
    const MutexLock lock(mu_);
    report_.is_verified = true;
  }
  renew_ms_ = source_.clock->MonotonicMs() + kMirrorRenewMs;
  scrub_ms_ = source_.clock->MonotonicMs() + kLeastScrubRestMs;
  Log(LogLevel::kInfo, "metadata.mirror_copied", {{"directory", copy}});
  return RemoveMirrorCopies(files_, copy, /*keeps_complete=*/false);
}

}  // namespace openefs::metadata
