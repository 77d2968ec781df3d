// What the thread that writes the log tells, and in which order.
#include "replication/node/io/log_writer.h"

#include <catch2/catch.hpp>
#include <chrono>
#include <filesystem>
#include <future>

#include "tests/common/temp_dir.h"
#include "tests/disk/memory_file_system.h"

namespace openefs::replication {
namespace {

class NobodyListens final : public BatchSink {
 public:
  void Send(NodeId, pb::RaftMessageBatch) override {}
};

class WrittenLog {
 public:
  WrittenLog() {
    LogStoreOptions options;
    options.directory = directory_ / "log";
    options.node_id = 1;
    options.cluster_id = "cluster";
    options.files = &files_;
    auto store = LogStore::Open(std::move(options));
    REQUIRE(store.ok());
    store_ = *std::move(store);
    writer_ = std::make_unique<LogWriter>(store_.get(), inbox_.get(), Outbox(&nobody_), 1);
  }

  Inbox& inbox() { return *inbox_; }
  LogWriter& writer() { return *writer_; }
  MemoryFileSystem& files() { return files_; }

 private:
  TempDir directory_;
  MemoryFileSystem files_;
  NobodyListens nobody_;
  std::unique_ptr<LogStore> store_;
  const std::shared_ptr<Inbox> inbox_ = std::make_shared<Inbox>();
  std::unique_ptr<LogWriter> writer_;
};

}  // namespace

// A replica that is rebuilt takes a new core once its reset is durable. That one knows nothing of
// the writes before, and holds an acknowledgement of them for a broken invariant.
TEST_CASE("writes before a reset are acknowledged before anybody hears of the reset") {
  WrittenLog log;
  std::vector<WriteTask> tasks(2);
  tasks[0].write.group = 1;
  tasks[0].write.hard_state = raft::HardState{3, 2, 0};
  tasks[0].has_write = true;
  tasks[0].write_id = 17;
  std::promise<size_t> acknowledged;
  tasks[1].write.group = 1;
  tasks[1].write.reset = raft::SnapshotMeta{0, 0, {{1, 2, 3}, {}, {}}};
  tasks[1].has_write = true;
  tasks[1].on_durable = [&] { acknowledged.set_value(log.inbox().Take(0).persisted.size()); };
  log.writer().Submit(std::move(tasks));  // one batch
  log.writer().Start();
  CHECK(acknowledged.get_future().get() == 1);
}

TEST_CASE("without room nothing is written or acknowledged, and with room it goes on") {
  WrittenLog log;
  log.files().SetFreeBytes(0);
  std::vector<WriteTask> tasks(1);
  tasks[0].write.group = 1;
  tasks[0].write.hard_state = raft::HardState{3, 2, 0};
  tasks[0].has_write = true;
  std::promise<void> durable;
  tasks[0].on_durable = [&] { durable.set_value(); };
  log.writer().Submit(std::move(tasks));
  log.writer().Start();
  std::future<void> written = durable.get_future();
  CHECK(written.wait_for(std::chrono::milliseconds(50)) == std::future_status::timeout);
  log.files().SetFreeBytes(uint64_t{1} << 30);
  written.get();
  // One that is told to stop does not wait for room.
  log.files().SetFreeBytes(0);
  std::vector<WriteTask> more(1);
  more[0].write.group = 1;
  more[0].write.hard_state = raft::HardState{4, 2, 0};
  more[0].has_write = true;
  log.writer().Submit(std::move(more));
  log.writer().Stop();
}

TEST_CASE("who waits for a write hears of its end, also if it is never written") {
  WrittenLog log;
  GroupWrite reset;
  reset.group = 1;
  reset.reset = raft::SnapshotMeta{0, 0, {{1, 2, 3}, {}, {}}};
  SECTION("with room") {
    log.writer().Start();
    CHECK(log.writer().WriteAndWait(reset).ok());
  }
  SECTION("stopped while it waits for some") {
    log.files().SetFreeBytes(0);
    log.writer().Start();
    auto waiting = std::async(std::launch::async, [&] { return log.writer().WriteAndWait(reset); });
    CHECK(waiting.wait_for(std::chrono::milliseconds(50)) == std::future_status::timeout);
    log.writer().Stop();
    CHECK_FALSE(waiting.get().ok());
    CHECK_FALSE(log.writer().WriteAndWait(reset).ok());
  }
}

}  // namespace openefs::replication
