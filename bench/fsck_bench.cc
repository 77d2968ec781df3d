// The peak memory of a check: fsck_bench DIRECTORY FILES MIB.
//
// Unless DIRECTORY exists, it becomes the data directory of a stopped metadata node, which
// `openefs fsck --store` can check too. The file system has one blob for each file, and ten files
// in each directory of a binary tree. Exits with 1 if the check takes more than MIB or finds a
// problem.
#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <span>
#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/blob_ids.h"
#include "common/check.h"
#include "common/clock.h"
#include "common/metering/storage.h"
#include "common/random.h"
#include "common/store_directory.h"
#include "metadata/fsck/check.h"
#include "metadata/schema/keys.h"
#include "metadata/schema/lifecycle.h"
#include "proto/records.pb.h"

namespace openefs::metadata {
namespace {

constexpr FileSystemId kBenchFs = 7;
constexpr uint64_t kFilesPerDirectory = 10;
constexpr uint32_t kFileBytes = 65'536;
constexpr size_t kRowsPerWrite = 10'000;
constexpr uint64_t kBlockCacheMib = 8;

// Writes the rows directly, which is ten times as fast as operations are.
class TreeWriter {
 public:
  TreeWriter(KvEngine* engine, uint64_t files)
      : engine_(*engine), directories_(files / kFilesPerDirectory) {}

  void Run() {
    for (InodeId directory = kRootInode; directory <= directories_; ++directory)
      AddDirectory(directory);
    rows_.emplace_back(keys::Usage(kBenchFs), usage_.SerializeAsString());
    rows_.emplace_back(keys::InodeCounter(kBenchFs, 0), EncodeU64(next_file_));
    OPENEFS_CHECK(engine_.Write(rows_).ok() && engine_.Flush().ok());
  }

 private:
  void AddDirectory(InodeId inode) {
    pb::InodeRecord directory;
    directory.set_type(pb::DIRECTORY);
    directory.set_nlink(2);
    directory.set_parent(inode / 2);
    directory.set_name_in_parent(absl::StrCat(inode));
    for (InodeId child = 2 * inode; child <= std::min(2 * inode + 1, directories_); ++child) {
      AddName(inode, &directory, child, pb::DIRECTORY);
      directory.set_nlink(directory.nlink() + 1);
    }
    for (uint64_t i = 0; i < kFilesPerDirectory; ++i) {
      AddName(inode, &directory, next_file_, pb::REGULAR);
      AddFile(next_file_++);
    }
    AddInode(inode, directory);
    if (rows_.size() >= kRowsPerWrite) OPENEFS_CHECK(engine_.Write(std::exchange(rows_, {})).ok());
  }

  void AddName(InodeId parent, pb::InodeRecord* directory, InodeId inode, pb::FileType type) {
    const std::string name = absl::StrCat(inode);
    pb::DirentRecord entry;
    entry.set_inode(inode);
    entry.set_type(type);
    entry.set_cookie(directory->next_cookie());
    rows_.emplace_back(keys::DirentByName(kBenchFs, parent, name), entry.SerializeAsString());
    entry.set_name(name);
    rows_.emplace_back(keys::DirentByCookie(kBenchFs, parent, entry.cookie()),
                       entry.SerializeAsString());
    directory->set_next_cookie(entry.cookie() + 1);
    directory->set_entries(directory->entries() + 1);
    directory->set_size(directory->size() + name.size());
  }

  void AddFile(InodeId inode) {
    const BlobId id = BlobId::Make(random_.Next64() % 512, inode, random_.Next64());
    pb::BlobRecord blob;
    blob.set_references(1);
    blob.set_blob_length(kFileBytes);
    rows_.emplace_back(keys::Blob(id), blob.SerializeAsString());
    pb::ExtentRecord extent;
    extent.set_length(kFileBytes);
    *extent.mutable_blob()->mutable_id() = ToProto(id);
    extent.mutable_blob()->set_blob_length(kFileBytes);
    rows_.emplace_back(keys::Extent(kBenchFs, inode, kFileBytes), extent.SerializeAsString());
    pb::InodeRecord file;
    file.set_type(pb::REGULAR);
    file.set_nlink(1);
    file.set_size(kFileBytes);
    file.set_data_bytes(kFileBytes);
    AddInode(inode, file);
  }

  void AddInode(InodeId inode, const pb::InodeRecord& record) {
    metering::AddUsage(UsageOfInode(record), 1, &usage_);
    rows_.emplace_back(keys::Inode(kBenchFs, inode), record.SerializeAsString());
  }

  KvEngine& engine_;
  const uint64_t directories_;
  InodeId next_file_ = directories_ + 1;
  SeededRandom random_{1};
  pb::UsageRecord usage_;
  KvWrites rows_;
};

// In another process, so that the check cannot reuse its memory.
void MakeNodeDirectory(const std::string& directory, uint64_t files) {
  if (::fork() == 0) {
    const auto node = StoreDirectory::Open(directory, {{"role", "metadata"}}).value();
    TreeWriter(OpenRocksKv(directory + "/group-1").value().get(), files).Run();
    ::_exit(0);
  }
  int status = 0;
  OPENEFS_CHECK(::wait(&status) > 0 && status == 0);
}

// Of /proc/self/status.
double ProcessMib(const std::string& field) {
  std::ifstream status("/proc/self/status");
  std::string word;
  while (status >> word && word != field + ":") {
  }
  double kib = 0;
  OPENEFS_CHECK(status >> kib);
  return kib / 1'024;
}

int Measure(const std::string& directory, uint64_t memory_mib) {
  SetRocksCacheBytes(kBlockCacheMib << 20);
  const std::unique_ptr<KvSnapshot> store = ReadRocksKv(directory + "/group-1").value();
  // The store's cache is full in a node that serves.
  for (auto it = store->Scan("", "\xff"); it->Valid();) it->Next();
  OPENEFS_CHECK(std::ofstream("/proc/self/clear_refs") << "5" << std::flush);  // resets VmHWM
  const double before_mib = ProcessMib("RssAnon");
  const int64_t begin_ms = SystemClock::Get()->MonotonicMs();
  const CheckReport report =
      CheckStore(*store, {.memory_bytes = memory_mib << 20, .scratch_directory = directory});
  const double seconds = static_cast<double>(SystemClock::Get()->MonotonicMs() - begin_ms) / 1e3;
  const double grown_mib = ProcessMib("VmHWM") - ProcessMib("RssFile") - before_mib;
  std::printf("%s in %.1f s; the peak was %.1f MiB above the %.1f MiB before\n",
              absl::StrCat(report.inodes, " inodes, ", report.blobs, " blobs").c_str(), seconds,
              grown_mib, before_mib);
  if (!report.problems.empty()) std::puts(report.problems.front().c_str());
  if (!report.complete) std::puts(report.failure.c_str());
  return report.Clean() && grown_mib <= static_cast<double>(memory_mib) ? 0 : 1;
}

}  // namespace
}  // namespace openefs::metadata

int main(int argc, char** argv) {
  const std::span arguments(argv, argc);
  uint64_t files = 0;
  uint64_t memory_mib = 0;
  if (argc != 4 || !absl::SimpleAtoi(arguments[2], &files) ||
      !absl::SimpleAtoi(arguments[3], &memory_mib)) {
    std::puts("usage: fsck_bench DIRECTORY FILES MIB");
    return 2;
  }
  if (!std::filesystem::exists(arguments[1]))
    openefs::metadata::MakeNodeDirectory(arguments[1], files);
  return openefs::metadata::Measure(arguments[1], memory_mib);
}
