#include "metadata/mirror/disk_survey.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <future>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/log.h"
#include "common/paths.h"
#include "common/return_if_error.h"
#include "metadata/mirror/restore_store.h"
#include "metadata/mirror/witness.h"

namespace openefs::metadata {
namespace {

using SurveyTime = std::chrono::steady_clock::time_point;

std::string DataDirectoryOf(const NodeFiles& files) {
  return std::filesystem::path(files.mirror_directory).parent_path();
}

// The first disk with a copy stops `found_copy`, and so the wait for the others.
SurveyedDisk LookAtDisk(const NodeFiles& files, SurveyTime mount_deadline, StopSignal& found_copy) {
  constexpr int64_t kLookAgainMs = 50;
  SurveyedDisk disk{.files = files, .is_mounted = HasMirrorDisk(files)};
  while (!disk.is_mounted && !found_copy.Stopped() &&
         std::chrono::steady_clock::now() < mount_deadline) {
    found_copy.Sleep(kLookAgainMs);
    disk.is_mounted = HasMirrorDisk(files);
  }
  disk.is_apart = VolumeIdOf(DataDirectoryOf(files)) != VolumeIdOf(files.directory);
  disk.witness = ReadWitness(files);
  disk.contradicts = disk.witness.has_value() && HasSeenMore(*disk.witness, files);
  disk.copy = FindMirrorCopy(files).value_or("");
  if (disk.is_apart && !disk.copy.empty()) found_copy.Stop();
  return disk;
}

// The node's own key may be lost, or older than the copy's.
std::optional<CopyTail> ReadTailOfDisk(const SurveyedDisk& disk) {
  if (disk.copy.empty()) return std::nullopt;
  const absl::StatusOr<NodeKeyPtr> key = LoadNodeKey(disk.copy, disk.files.root_key);
  absl::StatusOr<CopyTail> tail = key.ok() ? ReadCopyTail(disk.copy, *key) : key.status();
  if (!tail.ok()) return std::nullopt;
  return *std::move(tail);
}

// A recovery skips more indexes than any history has, so this orders histories too.
uint64_t EntriesOn(const SurveyedDisk& disk) {
  const LogPositions none;
  uint64_t entries = 0;
  for (const auto& [group, end] : disk.tail.has_value() ? disk.tail->ends : none) entries += end;
  return entries;
}

}  // namespace

DiskSurvey::DiskSurvey(const NodeFiles& node, const std::vector<std::string>& data_directories,
                       int64_t mount_wait_ms, int64_t read_wait_ms) {
  const SurveyTime mount_deadline =
      std::chrono::steady_clock::now() + std::chrono::milliseconds(mount_wait_ms);
  const SurveyTime deadline = mount_deadline + std::chrono::milliseconds(read_wait_ms);
  std::vector<std::pair<std::future<SurveyedDisk>, std::future<std::optional<CopyTail>>>> answers;
  for (const NodeFiles& files : PlacesOfMirror(node, data_directories)) {
    std::promise<SurveyedDisk> look;
    std::promise<std::optional<CopyTail>> tail;
    answers.emplace_back(look.get_future(), tail.get_future());
    disks_.push_back({.files = files});
    readers_.emplace_back(
        [this, files, mount_deadline, look = std::move(look), tail = std::move(tail)]() mutable {
          const SurveyedDisk disk = LookAtDisk(files, mount_deadline, found_copy_);
          look.set_value(disk);
          tail.set_value(ReadTailOfDisk(disk));
        });
  }
  for (size_t i = 0; i < disks_.size(); ++i) {
    auto& [look, tail] = answers[i];
    if (look.wait_until(deadline) != std::future_status::ready) continue;
    disks_[i] = look.get();
    if (tail.wait_until(deadline) == std::future_status::ready) disks_[i].tail = tail.get();
  }
}

// A node that ran on from an older image has made copies too. Those do not count.
const SurveyedDisk* DiskSurvey::Newest() const {
  const auto rank = [](const SurveyedDisk& disk) {
    return std::tuple(!disk.copy.empty(), disk.contradicts, EntriesOn(disk));
  };
  const auto newest = std::ranges::max_element(disks_, {}, rank);
  return newest == disks_.end() || newest->copy.empty() ? nullptr : &*newest;
}

const SurveyedDisk* DiskSurvey::FindContradiction() const {
  const auto found = std::ranges::find_if(disks_, &SurveyedDisk::contradicts);
  return found == disks_.end() ? nullptr : &*found;
}

bool DiskSurvey::HasForked() const {
  const SurveyedDisk* const contradiction = FindContradiction();
  return contradiction != nullptr && std::ranges::any_of(disks_, [&](const SurveyedDisk& disk) {
           return disk.witness.has_value() && !disk.contradicts &&
                  disk.witness->stamp().time_ms() > contradiction->witness->stamp().time_ms();
         });
}

LogPositions DiskSurvey::WitnessedEnds() const {
  const bool is_contradicted = FindContradiction() != nullptr;
  LogPositions ends;
  for (const SurveyedDisk& disk : disks_) {
    if (!disk.witness.has_value() || disk.contradicts != is_contradicted) continue;
    for (const auto& [group, index] : disk.witness->applied())
      ends[group] = std::max<uint64_t>(ends[group], index);
  }
  return ends;
}

// A data directory on the node's own file system goes back in time with it.
bool DiskSurvey::LacksWitness() const {
  return !MissingDisks().empty() && ExpectsWitness(disks_.front().files) &&
         std::ranges::none_of(disks_,
                              [](const auto& disk) { return disk.is_mounted && disk.is_apart; });
}

std::vector<std::string> DiskSurvey::MissingDisks() const {
  std::vector<std::string> missing;
  for (const SurveyedDisk& disk : disks_) {
    if (!disk.is_mounted) missing.push_back(DataDirectoryOf(disk.files));
  }
  return missing;
}

absl::Status CheckAgainstWitnesses(const DiskSurvey& survey) {
  for (const SurveyedDisk& disk : survey.disks()) {
    const bool knows_node =
        !disk.copy.empty() || (disk.witness.has_value() && !disk.witness->is_retired());
    if (!knows_node || FileExists(disk.files.directory + "/STORE")) continue;
    const SurveyedDisk* const newest = survey.Newest();
    return absl::DataLossError(absl::StrCat(
        disk.files.directory, " is empty: mount its disk if you can",
        newest == nullptr ? "" : ". Its mirror is in " + newest->files.mirror_directory));
  }
  if (const SurveyedDisk* const disk = survey.FindContradiction())
    return OutdatedError(disk->files);
  if (!survey.LacksWitness()) return absl::OkStatus();
  return absl::DataLossError(
      absl::StrCat("no data disk confirms that ", survey.disks().front().files.directory,
                   " is current, so this node waits for ",
                   absl::StrJoin(survey.MissingDisks(), " or "), ". Mount that disk if you can"));
}

absl::Status CheckAgainstCopies(const DiskSurvey& survey, const NodeKeyPtr& node_key) {
  for (const SurveyedDisk& disk : survey.disks()) {
    const NodeFiles& node = disk.files;
    if (!disk.tail.has_value() ||
        IncarnationIn(disk.copy, node.node_id) != IncarnationIn(node.directory, node.node_id))
      continue;
    const auto store = OpenOwnLog(node, node_key);
    if (!store.ok()) return absl::OkStatus();  // the start reports it
    const Standing standing = StandingOf(OwnLogsOf(**store, node.node_id), *disk.tail);
    if (standing == Standing::kHasLostEntries) return OutdatedError(node);
    if (standing != Standing::kLacksLastWrite) continue;
    OPENEFS_RETURN_IF_ERROR(CompleteLastWrite(*disk.tail, node.node_id, store->get()));
    Log(LogLevel::kInfo, "metadata.last_write_completed", {{"from", disk.copy}});
  }
  return absl::OkStatus();
}

}  // namespace openefs::metadata
