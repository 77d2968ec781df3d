#include "metadata/mirror/log_follower.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/file_system.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "common/thread_priority.h"

namespace openefs::metadata {
namespace {

// Between two looks at all groups, for entries that no write has brought.
constexpr int64_t kFollowerSurveyMs = 200;
constexpr size_t kFollowedBytesPerWrite = size_t{8} << 20;
// The data node needs these to compact.
constexpr uint64_t kLeftToDataNodeBytes = uint64_t{128} << 20;
// Each drop has stalled the clients, so a disk that is dropped again and again rests ever longer.
constexpr int64_t kLeastRestMs = 1'000;
constexpr int64_t kMostRestMs = 120'000;

absl::Status TooSlowError() { return absl::DeadlineExceededError("its disk hangs or is too slow"); }

std::vector<GroupId> GroupsOf(const LogTee::Write& write) {
  std::vector<GroupId> groups;
  if (write.entries == nullptr) return groups;
  for (const auto& [group, entries] : *write.entries) groups.push_back(group);
  return groups;
}

}  // namespace

LogFollower::LogFollower(const MirrorSource* source, std::string copy, LogPositions ends)
    : source_(*source),
      copy_(std::move(copy)),
      seat_(source->tee),
      state_{.current_ms = source->clock->MonotonicMs(), .ends = ends},
      archive_(LogDirectoryIn(copy_), source->node_key),
      ends_(std::move(ends)) {
  seat_.Wake();
  worker_.Start("meta-mirror", 0, [this] {
    RunPromptly();
    while (!worker_.signal()->Stopped() && Follow()) continue;
    seat_.Leave();
    return PeriodicWorker::kFinished;
  });
}

LogFollower::~LogFollower() {
  worker_.signal()->Stop();
  seat_.Wake();
  worker_.Stop();
}

void LogFollower::Join() {
  may_join_ = true;
  seat_.Wake();
}

// The follower's thread may hang on the disk that has got it dropped.
LogFollower::State LogFollower::state() const {
  const MutexLock lock(mu_);
  State state = state_;
  if (state.is_in_step && !seat_.IsAwaited()) {
    state.is_in_step = false;
    if (state.trouble.ok() && !state.has_ended) state.trouble = TooSlowError();
  }
  return state;
}

// False: the node's log cannot continue the copy.
bool LogFollower::Follow() {
  const LogTee::Write write = seat_.Take(kFollowerSurveyMs);
  if (write.number == last_write_ && !write.is_durable) return true;  // it must stay the last
  const int64_t now_ms = source_.clock->MonotonicMs();
  const bool is_awaited = seat_.IsAwaited();
  const bool surveys = !is_awaited || now_ms >= next_survey_ms_;
  absl::StatusOr<bool> has_all =
      Advance(write, surveys ? source_.groups() : GroupsOf(write), is_awaited);
  if (has_all.value_or(false)) {
    if (is_awaited) seat_.Done(write.number);
    if (surveys) next_survey_ms_ = now_ms + kFollowerSurveyMs;
  }
  archive_.Repeat();
  if (surveys && has_all.ok()) {
    if (absl::Status renewed = RenewIdentity(); !renewed.ok()) has_all = renewed;
  }

  const bool has_ended = absl::IsOutOfRange(has_all.status());
  if (!has_all.ok()) {
    has_joined_ &= !seat_.IsAwaited();
    seat_.Leave();
  } else if (!*has_all) {
    next_survey_ms_ = 0;
    seat_.Wake();
  } else if (!is_awaited && may_join_) {
    Rejoin(now_ms);
  }

  absl::Status trouble = has_ended ? absl::OkStatus() : has_all.status();
  if (trouble.ok() && now_ms < join_again_ms_) trouble = TooSlowError();
  const MutexLock lock(mu_);
  if (!trouble.ok() && state_.trouble.ok())
    Log(LogLevel::kError, "metadata.mirror_behind", {{"copy", copy_}, {"why", trouble.ToString()}});
  state_.trouble = trouble;
  state_.has_ended = has_ended;
  state_.is_in_step = is_awaited && has_all.ok() && (state_.is_in_step || *has_all);
  if (has_all.value_or(false)) state_.current_ms = now_ms;
  if (surveys) state_.ends = ends_;
  return !has_ended;
}

void LogFollower::Rejoin(int64_t now_ms) {
  if (std::exchange(has_joined_, false)) {  // so it was dropped
    const bool is_again = now_ms - joined_ms_ < kMostRestMs;
    rest_ms_ = std::clamp(is_again ? 2 * rest_ms_ : 0, kLeastRestMs, kMostRestMs);
    join_again_ms_ = now_ms + rest_ms_;
  }
  if (now_ms < join_again_ms_) return;
  has_joined_ = true;
  joined_ms_ = now_ms;
  next_survey_ms_ = 0;
  seat_.Join();
}

// One bounded write. True: the copy has all that is final of these groups, and `write` if it is
// awaited. OUT_OF_RANGE: the node's log cannot continue the copy.
absl::StatusOr<bool> LogFollower::Advance(const LogTee::Write& write,
                                          const std::vector<GroupId>& groups, bool is_awaited) {
  replication::EntriesByGroup news;
  std::vector<GroupId> in_write;
  size_t bytes = 0;
  bool has_all = true;
  for (const GroupId id : groups) {
    const replication::GroupStatus group = source_.node->Status(id);
    uint64_t last = group.applied_index;
    if (IsSoleVoter(source_.files.node_id, group.configuration)) {
      if (write.durable_ends.contains(id)) last = std::max(last, write.durable_ends.at(id));
      if (is_awaited && write.entries != nullptr && write.entries->contains(id)) {
        last = write.entries->at(id).front().index - 1;
        in_write.push_back(id);
      }
    }
    const uint64_t end = ends_[id];
    if (last <= end) continue;
    const size_t room = kFollowedBytesPerWrite - std::min(bytes, kFollowedBytesPerWrite);
    auto read = source_.node->LogEntries(id, end + 1, last - end, room);
    if (!read.ok()) return absl::OutOfRangeError(read.status().message());
    if (read->empty()) return absl::OutOfRangeError("the log has been reset");
    has_all &= read->size() == last - end;
    for (const replication::raft::Entry& entry : *read) bytes += entry.bytes();
    news[id] = *std::move(read);
  }
  for (const GroupId id : has_all ? in_write : std::vector<GroupId>()) {
    last_write_ = write.number;
    for (const replication::raft::Entry& entry : write.entries->at(id)) {
      if (entry.index > ends_[id]) news[id].push_back(entry);
    }
  }
  if (!news.empty()) OPENEFS_RETURN_IF_ERROR(Append(news));
  return has_all;
}

absl::Status LogFollower::Append(const replication::EntriesByGroup& news) {
  if (PosixFileSystem()->FreeBytes(copy_).value_or(UINT64_MAX) < kLeftToDataNodeBytes)
    return absl::ResourceExhaustedError("its disk is full");
  // A recovery finds the groups in IDENTITY.
  if (std::ranges::any_of(news, [this](const auto& each) { return ends_[each.first] == 0; }))
    OPENEFS_RETURN_IF_ERROR(RenewIdentity());
  OPENEFS_RETURN_IF_ERROR(archive_.Append(news));
  for (const auto& [id, entries] : news) ends_[id] = entries.back().index;
  return absl::OkStatus();
}

// It changes when a group or a peer comes or goes. A damaged one must not replace the copy's.
absl::Status LogFollower::RenewIdentity() {
  const NodeFiles& files = source_.files;
  std::string identity = ReadIdentityFile(files.directory, kIdentityFile).value_or(identity_);
  if (identity == identity_) return absl::OkStatus();
  if (CheckIdentityFile(files, files.directory, kIdentityFile).ok())
    OPENEFS_RETURN_IF_ERROR(RenewFileOfCopy(files, copy_, kIdentityFile));
  identity_ = std::move(identity);
  return absl::OkStatus();
}

}  // namespace openefs::metadata
