#include "metadata/mirror/mirror.h"

#include <algorithm>
#include <optional>
#include <tuple>

#include "common/log.h"
#include "common/paths.h"
#include "common/text.h"
#include "metadata/mirror/witness.h"

namespace openefs::metadata {
namespace {

using Duty = DiskMirror::Duty;
using DiskReport = DiskMirror::Report;

constexpr int64_t kMirrorTendMs = 500;
// A start waits for the first rounds.
constexpr int64_t kMirrorStartingMs = 20;
constexpr int kMirrorQuickRounds = 50;
constexpr int64_t kListDisksMs = 5'000;
// A disk that recovers within this time keeps the mirror, which saves a new copy.
constexpr int64_t kLeaveDiskAfterMs = 5'000;
// For so long, a disk that was given up comes after all others.
constexpr int64_t kAvoidDiskMs = 600'000;

}  // namespace

void Mirror::Start() {
  Tend();
  tender_.Start("meta-mirrors", 0, [this, quick_rounds = kMirrorQuickRounds]() mutable {
    Tend();
    quick_rounds = std::max(quick_rounds - 1, 0);
    return quick_rounds > 0 ? kMirrorStartingMs : kMirrorTendMs;
  });
}

void Mirror::AwaitCopy(int64_t timeout_ms) const {
  const auto is_settled = [this] {
    const MutexLock lock(mu_);
    const Reports all = reports();
    const auto may_follow = [](const DiskReport& disk) {
      return !disk.is_examined || (disk.has_copy && disk.problem.ok());
    };
    return !is_needed_ || std::ranges::any_of(all, &DiskReport::is_in_step) ||
           (!all[target_].problem.ok() && std::ranges::none_of(all, may_follow));
  };
  const int64_t end_ms = source_.clock->MonotonicMs() + timeout_ms;
  while (!is_settled() && source_.clock->MonotonicMs() < end_ms) {
    if (!tender_.signal()->Sleep(kMirrorStartingMs)) return;
  }
}

void Mirror::Stop() {
  tender_.Stop();
  std::vector<Disk> disks;
  const MutexLock lock(mu_);
  is_needed_ = false;
  disks.swap(disks_);
}

// ---- what others see

Mirror::Reports Mirror::reports() const {
  Reports all;
  for (const Disk& disk : disks_) all.push_back(disk.mirror->report());
  return all;
}

pb::MetadataNodeStatus::Mirror Mirror::Status() const {
  using Report = pb::MetadataNodeStatus::Mirror;
  Report report;
  const MutexLock lock(mu_);
  if (!is_needed_) return report;
  const Reports all = reports();
  const DiskReport& target = all[target_];
  DiskReport shown = std::ranges::max(all, {}, [&target](const DiskReport& disk) {
    return std::tuple(disk.IsSound(), disk.is_in_step, disk.directory == target.directory);
  });
  const bool has_moved = !left_.problem.ok() && left_.directory != shown.directory;
  if (has_moved && shown.IsSound()) {
    report.set_moved_because(
        ToValidUtf8(left_.directory + ": " + std::string(left_.problem.message())));
  } else if (has_moved && shown.problem.ok() && !shown.has_copy) {
    shown = left_;
  }
  if (shown.directory != target.directory && target.problem.ok())
    report.set_replacement(target.directory);
  report.set_state(!shown.problem.ok() ? Report::FAILING
                   : shown.IsSound()   ? Report::FOLLOWING
                                       : Report::COPYING);
  report.set_directory(shown.directory);
  report.set_problem(ToValidUtf8(std::string(shown.problem.message())));
  if (shown.has_copy) report.set_lag_ms(source_.clock->MonotonicMs() - shown.current_ms);
  report.set_volume_id(shown.volume_id);
  for (const std::string& disk : shown.disks) report.add_disks(disk);
  report.set_shares_volume(shown.shares_disk);
  for (const std::string& path : replaced_) report.add_replaced(path);
  return report;
}

bool Mirror::CanRepair() const {
  const MutexLock lock(mu_);
  return std::ranges::any_of(
      reports(), [](const DiskReport& disk) { return disk.is_in_step && disk.is_verified; });
}

bool Mirror::IsBehind() const {
  const MutexLock lock(mu_);
  return is_needed_ && std::ranges::none_of(reports(), &DiskReport::is_in_step);
}

// ---- which disk has the copy

void Mirror::AddDisks() {
  const int64_t now_ms = source_.clock->MonotonicMs();
  if (now_ms < next_listing_ms_) return;
  next_listing_ms_ = now_ms + kListDisksMs;
  const std::vector<NodeFiles> places =
      PlacesOfMirror(source_.files, source_.data_directories ? source_.data_directories()
                                                             : std::vector<std::string>());
  const MutexLock lock(mu_);
  const Reports known = reports();
  for (const NodeFiles& place : places) {
    if (std::ranges::count(known, place.mirror_directory, &DiskReport::directory) == 0)
      disks_.push_back({std::make_unique<DiskMirror>(&source_, place)});
  }
}

void Mirror::ChooseTarget(const Reports& reports) {
  const int64_t now_ms = source_.clock->MonotonicMs();
  const DiskReport& target = reports[target_];
  failing_ms_ = target.problem.ok() ? 0 : failing_ms_ == 0 ? now_ms : failing_ms_;
  std::vector<int64_t> left_ms;
  for (const Disk& disk : disks_) left_ms.push_back(disk.left_ms);
  const auto is_avoided = [&](size_t i) {
    return left_ms[i] != 0 && now_ms - left_ms[i] < kAvoidDiskMs;
  };
  const auto rank = [&](size_t i) {
    return std::tuple(reports[i].IsSound() && !reports[i].shares_disk, !is_avoided(i),
                      !reports[i].shares_disk, -left_ms[i]);
  };
  std::optional<size_t> best;
  for (size_t i = 0; i < reports.size(); ++i) {
    if (i == target_ || !reports[i].is_examined || !reports[i].disk.ok()) continue;
    if (!best.has_value() || rank(i) > rank(*best)) best = i;
  }
  if (!best.has_value()) return;
  if (failing_ms_ != 0 && now_ms - failing_ms_ >= kLeaveDiskAfterMs) {
    disks_[target_].left_ms = now_ms;
    left_ = target;
  } else if (!target.shares_disk || reports[*best].shares_disk || is_avoided(*best)) {
    return;
  }
  Log(LogLevel::kWarning, "metadata.mirror_moves",
      {{"from", target.directory},
       {"to", reports[*best].directory},
       {"why", target.problem.ok() ? "it shares the metadata's disk" : target.problem.ToString()}});
  target_ = *best;
  failing_ms_ = 0;
}

void Mirror::Tend() {
  AddDisks();
  if (source_.node->Status(kSystemGroup).leader == 0) return;  // its state may be wrong
  const bool is_needed = std::ranges::any_of(source_.groups(), [this](GroupId id) {
    const replication::raft::Configuration members = source_.node->Status(id).configuration;
    const std::vector alone = {source_.files.node_id};
    return members.voters == alone || members.voters_outgoing == alone;
  });
  std::vector<std::string> replaced = FindStoresSetAside(source_.files.directory);
  const uint64_t own_volume = VolumeIdOf(source_.files.directory);
  bool has_witness_apart = false;
  {
    const MutexLock lock(mu_);
    is_needed_ = is_needed;
    replaced_ = std::move(replaced);
    const Reports all = reports();
    if (is_needed) ChooseTarget(all);
    const Duty of_others = all[target_].IsSound() ? Duty::kClear : Duty::kHold;
    for (size_t i = 0; i < disks_.size(); ++i) {
      disks_[i].mirror->SetDuty(!is_needed     ? Duty::kRetire
                                : i == target_ ? Duty::kBuild
                                               : of_others);
      has_witness_apart |= all[i].volume_id != 0 && all[i].volume_id != own_volume;
    }
  }
  // A disk that is full or failing reports that by itself, and the next round tries again.
  if (!is_needed || has_witness_apart) SetExpectsWitness(source_.files, is_needed).IgnoreError();
}

}  // namespace openefs::metadata
