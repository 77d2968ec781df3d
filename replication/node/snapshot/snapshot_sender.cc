#include "replication/node/snapshot/snapshot_sender.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/check.h"
#include "common/file_system.h"
#include "common/log.h"
#include "common/random.h"
#include "replication/node/snapshot/snapshot_receiver.h"

namespace openefs::replication {
namespace {

// Parts under way: enough to hide the round trip, little enough to bound memory on both sides.
constexpr size_t kPartsInFlight = 4;
// Between attempts after a broken connection.
constexpr int64_t kRetryMs = 200;
// Files that arrive damaged are sent again; a disk that damages them every time is given up.
constexpr int kMaxDamaged = 3;
// A transport that loses an answer altogether; longer than the calls' own limit.
constexpr int64_t kLostAnswerMs = 90'000;
constexpr int64_t kLookMs = 50;  // how soon a waiting sender sees that it is to stop

bool WorthAnotherTry(const absl::Status& status) {
  switch (status.code()) {
    case absl::StatusCode::kUnavailable:
    case absl::StatusCode::kDeadlineExceeded:
    case absl::StatusCode::kAborted:
    case absl::StatusCode::kOutOfRange:
    case absl::StatusCode::kDataLoss:
      return true;
    default:
      return false;
  }
}

absl::StatusOr<Buffer> ReadPart(File& file, uint64_t offset, size_t bytes) {
  MutableBuffer part(bytes);
  const auto got = file.ReadAt(offset, part.data(), bytes);
  if (!got.ok()) return absl::InternalError(got.status().message());
  if (*got < bytes) return absl::InternalError("snapshot: a file has become shorter");
  return std::move(part).Freeze();
}

}  // namespace

struct SnapshotSender::Flight {
  Mutex mu;
  CondVar landed;
  size_t under_way ABSL_GUARDED_BY(mu) = 0;
  size_t parts_taken ABSL_GUARDED_BY(mu) = 0;
  absl::Status error ABSL_GUARDED_BY(mu);
  pb::SnapshotReply reply ABSL_GUARDED_BY(mu);  // the last one

  void Land(bool is_part, absl::StatusOr<pb::SnapshotReply> answer) {
    MutexLock lock(mu);
    --under_way;
    if (answer.ok()) {
      parts_taken += is_part ? 1 : 0;
      reply = *std::move(answer);
    } else if (error.ok()) {
      error = answer.status();
    }
    landed.Signal();
  }
};

SnapshotSender::SnapshotSender(const ReplicaNodeOptions& options, CallPeer call, Inbox* inbox,
                               const Clock* clock)
    : options_(options),
      call_(std::move(call)),
      inbox_(inbox),
      clock_(clock),
      bytes_sent_(metrics::GetCounter("openefs_raft_snapshot_sent_bytes_total",
                                      "Bytes of snapshots sent to followers.",
                                      {{"node", std::to_string(options_.node_id)}})),
      pacer_(options_.snapshot_bytes_per_second, clock) {}

void SnapshotSender::Stop() {
  pacer_.Stop();
  workers_.Stop();
}

void SnapshotSender::Submit(SnapshotJob job) {
  WorkerPool::Job work = [this, job = std::move(job)](bool) { Carry(job); };
  OPENEFS_CHECK(workers_.Submit(work));
}

void SnapshotSender::Carry(const SnapshotJob& job) {
  const int64_t begin_ms = clock_->AwakeMs();
  const absl::Status status = Send(job);
  if (pacer_.Stopped()) return;
  const absl::Status removed = RemoveWhole(job.directory);
  if (!removed.ok()) {
    Log(LogLevel::kWarning, "raft.snapshot_left", {{"error", std::string(removed.message())}});
  }
  Log(status.ok() ? LogLevel::kInfo : LogLevel::kWarning,
      status.ok() ? "raft.snapshot_sent" : "raft.snapshot_not_sent",
      {{"node", options_.node_id},
       {"group", job.group},
       {"to", job.follower},
       {"index", job.meta.index},
       {"ms", clock_->AwakeMs() - begin_ms},
       {"outcome", status.ToString()}});
  SnapshotNews news;
  news.group = job.group;
  news.kind = SnapshotNews::Kind::kSent;
  news.follower = job.follower;
  news.leader_term = job.leader_term;
  news.meta.index = status.ok() ? job.meta.index : 0;
  inbox_->AddSnapshotNews(std::move(news));
}

absl::Status SnapshotSender::Reached(SnapshotStep step) const {
  return options_.snapshot_fault ? options_.snapshot_fault(step) : absl::OkStatus();
}

absl::Status SnapshotSender::GoOn(const SnapshotJob& job) {
  if (pacer_.Stopped()) return absl::CancelledError("stopping");
  if (*job.cancelled) return absl::CancelledError("leadership is over");
  return absl::OkStatus();
}

absl::Status SnapshotSender::Pace(const SnapshotJob& job, size_t bytes) {
  if (auto status = GoOn(job); !status.ok()) return status;
  return pacer_.Spend(bytes) ? absl::OkStatus() : absl::CancelledError("stopping");
}

absl::Status SnapshotSender::Send(const SnapshotJob& job) {
  if (auto status = job.finish_checkpoint(); !status.ok()) return status;
  if (auto status = Reached(SnapshotStep::kCheckpoint); !status.ok()) return status;
  // Reading is dear to the disk that serves the group too: at the rate of sending, or nearly.
  constexpr size_t kReadingCosts = 4;
  const auto manifest =
      MakeManifest(job.directory, options_.cluster_id, job.group, job.meta,
                   [&](size_t bytes) { return Pace(job, bytes / kReadingCosts); });
  if (!manifest.ok()) return manifest.status();
  if (auto status = Reached(SnapshotStep::kManifest); !status.ok()) return status;
  return SendPatiently(job, *manifest);
}

absl::Status SnapshotSender::SendPatiently(const SnapshotJob& job,
                                           const pb::SnapshotManifest& manifest) {
  int64_t progress_ms = clock_->AwakeMs();
  int damaged = 0;
  while (true) {
    if (auto status = GoOn(job); !status.ok()) return status;
    const absl::Status status = Attempt(job, manifest, &progress_ms);
    if (status.ok() || absl::IsAlreadyExists(status)) return absl::OkStatus();
    if (!WorthAnotherTry(status)) return status;
    if (absl::IsDataLoss(status) && ++damaged >= kMaxDamaged) return status;
    if (clock_->AwakeMs() - progress_ms > options_.snapshot_patience_ms) return status;
    (void)pacer_.Sleep(kRetryMs);
  }
}

absl::Status SnapshotSender::Attempt(const SnapshotJob& job, const pb::SnapshotManifest& manifest,
                                     int64_t* progress_ms) {
  const Transfer transfer{&job, &manifest, SystemRandom::Get()->Next64() | 1,
                          std::make_shared<Flight>(), progress_ms};
  int next = 0;
  do {
    const auto have = next == 0 ? SendManifest(transfer) : AskProgress(transfer, next);
    if (!have.ok()) return have.status();
    const int left = manifest.files_size() - next;
    if (have->have_bytes_size() > left || (have->have_bytes().empty() && left > 0)) {
      return absl::InternalError("snapshot: an answer about other files");
    }
    for (const uint64_t from : have->have_bytes()) {
      if (auto status = SendFile(transfer, next++, from); !status.ok()) return status;
    }
  } while (next < manifest.files_size());
  if (auto taken = AwaitFlight(transfer, 0); !taken.ok()) return taken.status();
  pb::SnapshotRequest end;
  end.set_step(pb::SnapshotRequest::END);
  Call(transfer, std::move(end), {});
  const auto ended = AwaitFlight(transfer, 0);
  if (ended.ok()) *progress_ms = clock_->AwakeMs();
  return ended.status();
}

absl::StatusOr<pb::SnapshotReply> SnapshotSender::SendManifest(const Transfer& transfer) {
  const auto& files = transfer.manifest->files();
  const int page_files = std::clamp(options_.snapshot_page_files, 1, kMaxPageFiles);
  pb::SnapshotManifest head = *transfer.manifest;
  head.clear_files();
  for (int first = 0;; first += page_files) {
    const int end = std::min(first + page_files, files.size());
    pb::SnapshotRequest page;
    page.set_step(files.size() > page_files ? pb::SnapshotRequest::LIST
                                            : pb::SnapshotRequest::BEGIN);
    page.set_file(static_cast<uint32_t>(first));
    page.set_total_files(static_cast<uint32_t>(files.size()));
    page.set_quorum_has_state(*transfer.job->quorum_has_state);
    *page.mutable_manifest() = head;
    page.mutable_manifest()->mutable_files()->Add(files.begin() + first, files.begin() + end);
    Call(transfer, std::move(page), {});
    auto reply = AwaitFlight(transfer, 0);
    if (!reply.ok() || end == files.size()) return reply;
  }
}

absl::StatusOr<pb::SnapshotReply> SnapshotSender::AskProgress(const Transfer& transfer,
                                                              int first_file) {
  // Only the last reply is kept, so no part may be in flight.
  if (auto taken = AwaitFlight(transfer, 0); !taken.ok()) return taken;
  pb::SnapshotRequest have;
  have.set_step(pb::SnapshotRequest::HAVE);
  have.set_file(static_cast<uint32_t>(first_file));
  Call(transfer, std::move(have), {});
  return AwaitFlight(transfer, 0);
}

absl::Status SnapshotSender::SendFile(const Transfer& transfer, int number, uint64_t from) {
  const pb::SnapshotFile& file = transfer.manifest->files(number);
  const std::string path = absl::StrCat(transfer.job->directory, "/", file.name());
  const auto opened = PosixFileSystem()->OpenExisting(path);
  if (!opened.ok()) return opened.status();
  for (uint64_t offset = from; offset < file.bytes();) {
    const size_t bytes = std::min<uint64_t>(
        {options_.snapshot_part_bytes, kMaxSnapshotPartBytes, file.bytes() - offset});
    if (auto status = Pace(*transfer.job, bytes); !status.ok()) return status;
    const auto taken = AwaitFlight(transfer, kPartsInFlight - 1);
    if (!taken.ok()) return taken.status();
    auto part = ReadPart(**opened, offset, bytes);
    if (!part.ok()) return part.status();
    pb::SnapshotRequest request;
    request.set_step(pb::SnapshotRequest::PART);
    request.set_file(static_cast<uint32_t>(number));
    request.set_offset(offset);
    bytes_sent_.Add(bytes);
    Call(transfer, std::move(request), {*std::move(part)});
    offset += bytes;
  }
  return absl::OkStatus();
}

void SnapshotSender::Call(const Transfer& transfer, pb::SnapshotRequest request, BufferList bytes) {
  request.set_group(transfer.job->group);
  request.set_leader_term(transfer.job->leader_term);
  request.set_transfer(transfer.number);
  {
    MutexLock lock(transfer.flight->mu);
    ++transfer.flight->under_way;
  }
  const bool is_part = request.step() == pb::SnapshotRequest::PART;
  call_(transfer.job->follower, std::move(request), std::move(bytes),
        [flight = transfer.flight, is_part](absl::StatusOr<pb::SnapshotReply> reply) {
          flight->Land(is_part, std::move(reply));
        });
}

absl::StatusOr<pb::SnapshotReply> SnapshotSender::AwaitFlight(const Transfer& transfer,
                                                              size_t under_way) {
  Flight& flight = *transfer.flight;
  const int64_t begin_ms = clock_->AwakeMs();
  MutexLock lock(flight.mu);
  while (flight.under_way > under_way && flight.error.ok()) {
    if (auto status = GoOn(*transfer.job); !status.ok()) return status;
    if (clock_->AwakeMs() - begin_ms > kLostAnswerMs) {
      return absl::DeadlineExceededError("snapshot: no answer");
    }
    flight.landed.WaitForMs(flight.mu, kLookMs);
  }
  if (!flight.error.ok()) return flight.error;
  if (flight.parts_taken > 0) *transfer.progress_ms = clock_->AwakeMs();
  return flight.reply;
}

}  // namespace openefs::replication
