// What snapshots of file systems cost one group's state machine on RocksDB, in processor time and
// without Raft or the network: fs_snapshot_bench [FILES (1000000)].
#include <unistd.h>
#include <algorithm>
#include <cstdio>
#include <ctime>
#include <filesystem>
#include <functional>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/blob_ids.h"
#include "common/check.h"
#include "common/limits.h"
#include "metadata/cache/row_cache.h"
#include "metadata/machine/proposal.h"
#include "metadata/machine/state_machine.h"
#include "metadata/rules.h"

namespace openefs::metadata {
namespace {

constexpr int kSegments = 50;  // in an entry
constexpr int kRounds = 200;
constexpr uint64_t kNowMs = 1'800'000'000'000;

double ThreadSeconds() {
  timespec now{};
  OPENEFS_CHECK(clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now) == 0);
  return static_cast<double>(now.tv_sec) + 1e-9 * static_cast<double>(now.tv_nsec);
}

// One file system in a store of its own.
class Subject {
 public:
  explicit Subject(const std::string& directory)
      : machine_(kFirstNamespaceGroup, WithRowCache(OpenRocksKv(directory).value()), {}) {
    pb::Operation operation;
    operation.mutable_raise_rules()->set_version(kNewestRules);
    Run(operation);
    operation.mutable_format_file_system()->set_fs_id(kFs);
    Run(operation);
    operation.mutable_exchange_id()->set_owner_id("bench");
    const uint64_t client = Run(operation).exchange_id().client_id();
    pb::CreateSession* create = operation.mutable_create_session();
    create->set_client_id(client);
    create->set_sequence_id(1);
    create->mutable_fore_channel()->set_max_requests(kSegments);
    create->mutable_back_channel()->set_max_requests(1);
    session_ = Run(operation).create_session().session_id();
  }

  void TakeSnapshot() {
    pb::Operation begin;
    begin.mutable_begin_snapshot()->set_uuid(absl::StrCat(index_));
    begin.mutable_begin_snapshot()->set_name(absl::StrCat(index_));
    Run(begin);
  }

  // kSegments files in the root, as a client makes them: OPEN, WRITE unless it is empty, CLOSE.
  void CreateFiles(uint32_t bytes) {
    const size_t first = files_.size();
    const auto opened = Apply(kSegments, [&](int i, pb::SegmentRequest* segment) {
      segment->add_operations()->mutable_put_root()->set_fs_id(kFs);
      pb::Open* open = segment->add_operations()->mutable_open();
      open->set_share_access(2);
      open->set_create_mode(pb::Open::GUARDED);
      open->set_name(absl::StrCat("file", first + i));
    });
    for (const auto& response : opened) files_.push_back(response.registers().current());
    if (bytes != 0) Write(first, bytes);
    Apply(kSegments, [&](int i, pb::SegmentRequest* segment) {
      *segment->add_operations()->mutable_put_file()->mutable_file() = files_[first + i];
      *segment->add_operations()->mutable_close()->mutable_stateid() =
          opened[i].registers().current_stateid();
    });
  }

  // The beginnings of kSegments files.
  void Write(size_t first_file, uint32_t bytes) {
    Apply(kSegments, [&](int i, pb::SegmentRequest* segment) {
      *segment->add_operations()->mutable_put_file()->mutable_file() = files_[first_file + i];
      pb::WriteCommit* write = segment->add_operations()->mutable_write_commit();
      write->set_length(bytes);
      if (bytes <= kInlineBytes) return write->set_inline_data(std::string(bytes, 'x'));
      write->mutable_blob()->set_length(bytes);
      *write->mutable_blob()->mutable_id() = ToProto(BlobId::Make(1, kNowMs, ++blobs_));
    });
  }

 private:
  static constexpr FileSystemId kFs = 42;

  pb::OperationResult Run(const pb::Operation& operation) {
    return Apply(1, [&](int, auto* segment) { *segment->add_operations() = operation; })[0].results(
        0);
  }

  std::vector<pb::SegmentResponse> Apply(
      int segments, const std::function<void(int, pb::SegmentRequest*)>& fill) {
    pb::MetadataEntry entry;
    entry.set_wall_time_ns(kNowMs * 1'000'000);
    entry.set_random_seed(++index_);
    for (int i = 0; i < segments; ++i) {
      pb::SegmentRequest* segment = entry.add_segments();
      segment->set_group(kFirstNamespaceGroup);
      segment->set_fs_id(kFs);
      fill(i, segment);
      if (segments == 1) continue;
      segment->mutable_slot()->set_session_id(session_);
      segment->mutable_slot()->set_slot(i);
      segment->mutable_slot()->set_sequence_id(index_);
    }
    const std::string data = entry.SerializeAsString();
    const auto proposal =
        std::make_shared<SegmentProposal>([](const absl::Status&, const auto&) {});
    const replication::CommittedEntry committed{index_, 1, data, proposal};
    OPENEFS_CHECK(machine_.Apply({&committed, 1}).ok());
    for (const auto& response : proposal->responses)
      OPENEFS_CHECK(!response.results().empty() &&
                    response.results().rbegin()->error() == pb::FS_OK);
    return std::move(proposal->responses);
  }

  MetadataStateMachine machine_;
  std::string session_;
  std::vector<pb::FileRef> files_;
  uint32_t index_ = 0;
  uint64_t blobs_ = 0;
};

// The two take turns, so that other load on the machine slows both alike.
void Compare(const std::string& what, Subject& base, Subject& other, int operations,
             const std::function<void(Subject&, size_t round)>& work) {
  double base_us = 0, other_us = 0;
  for (size_t round = 0; round < kRounds; ++round) {
    for (auto [subject, us] : {std::pair(&base, &base_us), std::pair(&other, &other_us)}) {
      const double start = ThreadSeconds();
      work(*subject, round);
      *us += (ThreadSeconds() - start) * 1e6 / kRounds / operations;
    }
  }
  std::printf("%-52s %7.1f us %7.1f us  time x%.2f\n", what.c_str(), base_us, other_us,
              other_us / base_us);
}

void MeasureTaking(const std::string& directory, int files) {
  Subject small(directory + "/small"), large(directory + "/large");
  for (int made = 0; made < 1'000; made += kSegments) small.CreateFiles(0);
  for (int made = 0; made < files; made += kSegments) large.CreateFiles(0);
  Compare(absl::StrCat("taking a snapshot of 1000, of ", files, " files"), small, large, 1,
          [](Subject& subject, size_t) { subject.TakeSnapshot(); });
}

void MeasureWriting(const std::string& directory, uint32_t bytes) {
  Subject plain(absl::StrCat(directory, "/plain", bytes)),
      held(absl::StrCat(directory, "/held", bytes));
  const auto compare = [&](const char* what, const auto& work) {
    Compare(absl::StrCat(what, " of ", bytes >> 10, " KiB without, with a snapshot"), plain, held,
            kSegments, work);
  };
  const auto overwrite = [=](Subject& subject, size_t round) {
    subject.Write(round * kSegments, bytes);
  };
  held.TakeSnapshot();
  compare("new file", [=](Subject& subject, size_t) { subject.CreateFiles(bytes); });
  held.TakeSnapshot();
  compare("first overwrite", overwrite);
  compare("later overwrite", overwrite);
}

}  // namespace
}  // namespace openefs::metadata

int main(int argc, char** argv) {
  int files = 1'000'000;
  if (argc > 2 || (argc == 2 && !absl::SimpleAtoi(argv[1], &files))) {
    std::fprintf(stderr, "usage: fs_snapshot_bench [FILES]\n");
    return 2;
  }
  const std::string directory =
      std::filesystem::temp_directory_path() / absl::StrCat("openefs-snapshot-bench-", getpid());
  std::filesystem::create_directories(directory);
  openefs::metadata::MeasureTaking(directory, files);
  for (const uint32_t bytes : {4u << 10, 1u << 20})
    openefs::metadata::MeasureWriting(directory, bytes);
  std::filesystem::remove_all(directory);
}
