#include "control/file_systems/replication/batch_fetcher.h"

#include <algorithm>
#include <atomic>
#include <catch2/catch.hpp>
#include <string>

#include "common/mutex.h"
#include "control/file_systems/replication/peer_messages.h"

namespace openefs::control {
namespace {

// A key is one letter, and has a row of 1 MiB. A batch has two rows.
class LetterSource {
 public:
  absl::StatusOr<pb::ChangeBatch> Fetch(const std::string& after, uint32_t list_starts) {
    pb::ChangeBatch batch;
    batch.set_after(after);
    if (list_starts > 0 && knows_starts) {
      ++lists;
      for (char key = after[0]; key < 'z' && batch.starts_size() < 5; key += 2)
        batch.add_starts(std::string(1, key));
      batch.set_last((*batch.starts().rbegin())[0] + 2 >= 'z');
      return batch;
    }
    Gather(after);
    const int last = std::min<int>(after[0] + (after == short_after ? 1 : 2), 'z');
    for (int key = after[0] + 1; key <= last; ++key) {
      pb::ChangeRow& row = *batch.add_rows();
      row.set_key(std::string(1, static_cast<char>(key)));
      row.set_data(std::string(1 << 20, 'x'));
      batch.set_next(row.key());
    }
    batch.set_last(last == 'z');
    return batch;
  }

  std::string FetchAll(int64_t ms_per_batch = 0) {
    ManualClock clock;
    BatchFetcher fetcher(std::bind_front(&LetterSource::Fetch, this), "b", true, &clock);
    std::string keys;
    for (bool is_last = false; !is_last;) {
      const pb::ChangeBatch batch = fetcher.Next(/*winds_down=*/false).value();
      clock.AdvanceMs(ms_per_batch);
      for (const pb::ChangeRow& row : batch.rows()) keys += row.key();
      is_last = batch.last();
    }
    return keys;
  }

  bool knows_starts = true;
  std::string short_after;  // this batch ends earlier than the list has said
  int gathered = 0;  // all but the first batch wait until so many have been asked for at once
  std::atomic<int> lists = 0;
  std::atomic<int> batches = 0;
  std::atomic<int> most_running = 0;

 private:
  void Gather(const std::string& after) {
    ++batches;
    MutexLock lock(mu_);
    most_running = std::max<int>(most_running, ++running_);
    changed_.SignalAll();
    while (after != "b" && most_running < gathered) {
      if (!changed_.WaitForMs(mu_, 20'000)) gathered = 0;
    }
    --running_;
  }

  Mutex mu_;
  CondVar changed_;
  int running_ = 0;
};

constexpr char kAllLetters[] = "cdefghijklmnopqrstuvwxyz";

}  // namespace

TEST_CASE("batch fetcher: many batches are under way, and each is fetched once") {
  LetterSource source;
  source.gathered = 11;
  CHECK(source.FetchAll() == kAllLetters);
  CHECK(source.most_running == 11);
  CHECK(source.batches == 12);
}

TEST_CASE("batch fetcher: a thin link gets one batch at a time") {
  LetterSource source;
  CHECK(source.FetchAll(/*ms_per_batch=*/4'000) == kAllLetters);
  CHECK(source.lists == 0);
}

TEST_CASE("batch fetcher: a source of release 0.3.0 sends no batch twice") {
  LetterSource source;
  source.knows_starts = false;
  CHECK(source.FetchAll() == kAllLetters);
  CHECK(source.batches == 12);
}

TEST_CASE("batch fetcher: a batch that ends early leaves no gap") {
  LetterSource source;
  source.short_after = GENERATE("d", "j", "x");
  CHECK(source.FetchAll() == kAllLetters);
}

TEST_CASE("batch fetcher: a list of starts must advance, and is no batch") {
  const auto list = [](std::initializer_list<const char*> starts, bool last = false) {
    pb::ChangeBatch batch;
    batch.set_after("b");
    for (const char* start : starts) batch.add_starts(start);
    batch.set_last(last);
    return batch.SerializeAsString();
  };
  CHECK(ParseBatchStarts(list({"b", "d"}), "b").ok());
  CHECK(ParseBatchStarts(list({"b"}, true), "b").ok());
  CHECK_FALSE(ParseBatchStarts(list({"b"}), "b").ok());
  CHECK_FALSE(ParseBatchStarts(list({"c", "d"}), "b").ok());
  CHECK_FALSE(ParseBatchStarts(list({"b", "d", "d"}), "b").ok());
  CHECK_FALSE(ParseSyncBatch(list({"b"}, true), "b").ok());
}

}  // namespace openefs::control
