#include "metadata/fsck/scratch_file.h"

#include <string>
#include <utility>

#include "common/crc32c.h"
#include "common/random.h"

namespace openefs::metadata {
namespace {

// The Raft log's syncs would wait behind more unwritten pages, and a cgroup would count them.
constexpr uint64_t kScratchSyncBytes = uint64_t{4} << 20;

}  // namespace

ScratchFile::ScratchFile(Reporter* reporter)
    : reporter_(*reporter),
      cipher_(SystemRandom::Get()->Bytes(StreamCipher::kKeyBytes), "fsck scratch") {
  const std::string path = absl::StrCat(reporter_.options().scratch_directory, "/fsck-",
                                        absl::Hex(SystemRandom::Get()->Next64()), ".tmp");
  FileSystem& files = *PosixFileSystem();
  absl::StatusOr<std::unique_ptr<File>> file = files.Open(path);
  if (Succeeds(file.status()) && Succeeds(files.Remove(path))) file_ = *std::move(file);
}

void ScratchFile::Append(Run* run, std::span<char> bytes) {
  const auto& has_room = reporter_.options().has_room;
  if (has_room && !has_room()) Succeeds(absl::ResourceExhaustedError("the disk is low on space"));
  if (reporter_.ended() || bytes.empty()) return;
  run->crc = Crc32c({bytes.data(), bytes.size()}, run->crc);
  cipher_.Apply(size_, bytes, bytes.data());
  if (!Succeeds(file_->WriteAt(size_, {{bytes.data(), bytes.size()}}))) return;
  size_ += bytes.size();
  run->end = size_;
  if (size_ - synced_ >= kScratchSyncBytes && Succeeds(file_->Sync())) {
    file_->DropCache();
    synced_ = size_;
  }
  reporter_.Pace();
}

bool ScratchFile::Read(Run* run, std::span<char> bytes) {
  if (reporter_.ended()) return false;
  const absl::StatusOr<size_t> read = file_->ReadAt(run->begin, bytes.data(), bytes.size());
  if (!Succeeds(read.status())) return false;
  cipher_.Apply(run->begin, bytes, bytes.data());
  run->begin += bytes.size();
  run->crc_of_read = Crc32c({bytes.data(), bytes.size()}, run->crc_of_read);
  if (*read == bytes.size() && (run->begin < run->end || run->crc_of_read == run->crc)) return true;
  return Succeeds(absl::DataLossError("the disk returned other bytes than were written"));
}

bool ScratchFile::Succeeds(const absl::Status& status) {
  if (status.ok()) return true;
  reporter_.Fail(absl::StrCat("the check needs more memory, or scratch space in ",
                              reporter_.options().scratch_directory, ": ", status.message()));
  return false;
}

}  // namespace openefs::metadata
