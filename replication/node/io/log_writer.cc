#include "replication/node/io/log_writer.h"

#include <atomic>
#include <future>
#include <memory>
#include <string>
#include <utility>

#include "common/clock.h"
#include "common/log.h"
#include "common/thread_name.h"
#include "common/thread_priority.h"
#include "common/turn.h"

namespace openefs::replication {
namespace {

// One write: more than this gains nothing per fdatasync and delays acknowledging its beginning.
constexpr size_t kMaxWriteBytes = size_t{8} << 20;

// A log that rests for so long is sealed. Far above what a busy one rests, so that only the last of
// many writes is.
constexpr int64_t kSealAfterMs = 100;

// How often a disk without room is looked at.
constexpr int64_t kLookAgainMs = 200;

metrics::Labels NodeLabel(NodeId node) { return {{"node", std::to_string(node)}}; }

size_t EntryBytes(const WriteTask& task) {
  size_t bytes = 0;
  for (const raft::Entry& entry : task.write.entries) bytes += entry.bytes();
  return bytes;
}

}  // namespace

LogWriter::LogWriter(LogStore* store, Inbox* inbox, Outbox outbox, NodeId node, LogCopy* copy)
    : store_(store),
      copy_(copy),
      inbox_(inbox),
      fsyncs_(metrics::GetCounter("openefs_raft_log_fsyncs_total", "Syncs of the shared Raft log.",
                                  NodeLabel(node))),
      fsync_latency_(metrics::GetLatency("openefs_raft_log_write_seconds",
                                         "Write and sync of one batch of the shared Raft log.",
                                         NodeLabel(node))),
      entries_(metrics::GetCounter("openefs_raft_log_entries_total",
                                   "Entries written to the shared Raft log.", NodeLabel(node))),
      outbox_(std::move(outbox)) {}

void LogWriter::Start() {
  thread_ = std::thread([this] { Run(); });
}

void LogWriter::Stop() {
  {
    MutexLock lock(mu_);
    stop_ = true;
  }
  work_.Signal();
  if (thread_.joinable()) thread_.join();
  MutexLock lock(mu_);
  queue_.clear();
}

void LogWriter::Submit(std::vector<WriteTask> tasks) {
  if (tasks.empty()) return;
  bool wake;
  {
    MutexLock lock(mu_);
    if (stop_) return;
    for (WriteTask& task : tasks) queue_.push_back(std::move(task));
    wake = std::exchange(waiting_, false);
  }
  if (wake) work_.Signal();
}

absl::Status LogWriter::WriteAndWait(GroupWrite write) {
  std::atomic<bool> durable{false};
  auto gone = std::make_shared<std::promise<void>>();
  const std::future<void> over = gone->get_future();
  std::vector<WriteTask> tasks(1);
  tasks[0].write = std::move(write);
  tasks[0].has_write = true;
  tasks[0].on_durable = [&durable, gone = std::move(gone)] { durable = true; };
  Submit(std::move(tasks));
  over.wait();  // the promise goes with the task, written or not
  return durable ? absl::OkStatus() : absl::InternalError("the log has failed");
}

bool LogWriter::WorkComesSoon() {
  MutexLock lock(mu_);
  if (queue_.empty() && !stop_) {
    waiting_ = true;
    work_.WaitForMs(mu_, kSealAfterMs);
  }
  return !queue_.empty() && !stop_;
}

std::vector<WriteTask> LogWriter::Take() {
  MutexLock lock(mu_);
  while (queue_.empty() && !stop_) {
    waiting_ = true;
    work_.Wait(mu_);
  }
  waiting_ = false;
  std::vector<WriteTask> tasks;
  size_t bytes = 0;
  while (!stop_ && !queue_.empty() && bytes < kMaxWriteBytes) {
    bytes += EntryBytes(queue_.front());
    tasks.push_back(std::move(queue_.front()));
    queue_.pop_front();
  }
  return tasks;
}

void LogWriter::Run() {
  NameThread("log-writer");
  RunPromptly();
  bool healthy = true;
  bool sealed = true;  // what this thread wrote: before its first write others may use the log
  while (true) {
    if (!sealed && !WorkComesSoon()) {
      store_->Seal();
      sealed = true;
    }
    std::vector<WriteTask> tasks = Take();
    timer_.Begin(SystemClock::Get()->MonotonicMs());
    if (tasks.empty() || !AwaitRoom(tasks)) return;
    sealed = false;
    if (healthy) healthy = WriteAll(tasks);
    timer_.End(SystemClock::Get()->MonotonicMs());
    if (healthy && copy_ != nullptr) copy_->Finish();  // its wait says nothing about this disk
    if (healthy) Acknowledge(std::move(tasks));
  }
}

// The others go on without this node's acknowledgements, if they are enough; when somebody makes
// room so does this one.
bool LogWriter::AwaitRoom(const std::vector<WriteTask>& tasks) {
  size_t bytes = 0;
  for (const WriteTask& task : tasks) bytes += EntryBytes(task);
  if (store_->HasRoom(bytes)) return true;
  Log(LogLevel::kError, "raft.log_waits_for_room",
      {{"effect", "this node acknowledges nothing until its disk has room"}});
  MutexLock lock(mu_);
  while (!stop_ && !store_->HasRoom(bytes)) work_.WaitForMs(mu_, kLookAgainMs);
  return !stop_;
}

bool LogWriter::WriteAll(std::vector<WriteTask>& tasks) {
  std::vector<GroupWrite> writes;
  size_t entries = 0;
  for (WriteTask& task : tasks) {
    if (!task.has_write) continue;
    entries += task.write.entries.size();
    const GroupId group = task.write.group;
    writes.push_back(std::move(task.write));
    task.write.group = group;
  }
  if (writes.empty()) return true;
  if (copy_ != nullptr) copy_->Begin(writes);
  const int64_t begin = SystemClock::Get()->MonotonicNs();
  const absl::Status status = store_->Write(writes);
  fsync_latency_.ObserveNs(SystemClock::Get()->MonotonicNs() - begin);
  fsyncs_.Add();
  entries_.Add(entries);
  if (status.ok()) return true;
  Log(LogLevel::kError, "raft.log_failed",
      {{"error", std::string(status.message())},
       {"effect", "this node acknowledges nothing more until it is restarted"}});
  inbox_->AddLogFailure(status);
  return false;
}

// With nothing more to write, this thread takes the loop's turn instead of waking another one.
void LogWriter::TellLoops(std::vector<PersistedWrite> persisted) {
  const Turn turn(HasWork() ? Turn::Thread::kBusy : Turn::Thread::kLent);
  outbox_.Send();
  if (!persisted.empty()) inbox_->AddPersisted(std::move(persisted));
}

bool LogWriter::HasWork() {
  MutexLock lock(mu_);
  return !queue_.empty();
}

// Who waits for a write hears of it last: a replica that is rebuilt takes a new core when its reset
// is durable, and acknowledgements to the old one must be in the inbox by then.
void LogWriter::Acknowledge(std::vector<WriteTask> tasks) {
  std::vector<PersistedWrite> persisted;
  for (WriteTask& task : tasks) {
    for (pb::RaftMessage& message : task.messages_after) outbox_.Add(std::move(message));
    if (task.reset_index != 0) {
      SnapshotNews news;
      news.group = task.write.group;
      news.kind = SnapshotNews::Kind::kLogReset;
      news.meta.index = task.reset_index;
      inbox_->AddSnapshotNews(std::move(news));
    }
    if (task.write_id != 0) persisted.push_back({task.write.group, task.write_id});
  }
  TellLoops(std::move(persisted));
  for (WriteTask& task : tasks) {
    if (task.on_durable) task.on_durable();
  }
}

}  // namespace openefs::replication
