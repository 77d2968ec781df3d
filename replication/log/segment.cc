#include "replication/log/segment.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "common/check.h"

namespace openefs::replication {
namespace {

// After an error of a write or a sync, what the disk was to hold may be lost.
absl::Status OfLog(const absl::Status& status) {
  if (status.ok()) return status;
  const std::string text = absl::StrCat("raft log: ", status.message());
  return absl::IsResourceExhausted(status) ? absl::ResourceExhaustedError(text)
                                           : absl::DataLossError(text);
}

// The same few pages again and again, which stay in the processor's cache.
void AddZeros(size_t bytes, std::vector<iovec>* pieces) {
  static std::array<char, 64 << 10> zeros{};
  while (bytes > 0) {
    const size_t some = std::min(bytes, zeros.size());
    pieces->push_back({zeros.data(), some});
    bytes -= some;
  }
}

}  // namespace

std::string Segment::FileName(uint64_t number) { return absl::StrFormat("%016x.log", number); }

absl::StatusOr<std::shared_ptr<Segment>> Segment::Create(FileSystem* files,
                                                         const std::string& directory,
                                                         const SegmentHeader& header,
                                                         FileCipher cipher,
                                                         size_t zero_ahead_bytes) {
  const std::string path = absl::StrCat(directory, "/", FileName(header.number));
  auto file = files->Open(path);
  if (!file.ok()) return OfLog(file.status());
  const auto size = (*file)->Size();
  if (!size.ok()) return OfLog(size.status());
  if (*size != 0) return absl::DataLossError(absl::StrCat("raft log: ", path, " already exists"));
  auto segment =
      std::make_shared<Segment>(files, path, *std::move(file), header, std::move(cipher), 0);
  // The header page stands alone until it is durable: see ReplaySegment.
  auto status = segment->AppendDurably(EncodeSegmentHeader(header));
  if (status.ok()) status = OfLog(files->SyncDirectory(directory));
  if (!status.ok()) return status;
  segment->zero_ahead_bytes_ = zero_ahead_bytes;
  return segment;
}

absl::Status Segment::AppendDurably(std::string frame) {
  const bool grows = size_ + frame.size() > zeroed_to_;
  const size_t ahead = grows && frame.size() < zero_ahead_bytes_ / 4 ? zero_ahead_bytes_ : 0;
  std::vector<iovec> pieces{{frame.data(), frame.size()}};
  AddZeros(ahead, &pieces);
  if (auto status = file_->WriteAt(size_, std::move(pieces)); !status.ok()) return OfLog(status);
  if (auto status = file_->Sync(); !status.ok()) return OfLog(status);
  marked_ = false;
  size_ += frame.size();
  if (grows) zeroed_to_ = size_ + ahead;
  return absl::OkStatus();
}

// Nothing depends on it, so an error is none here; the next append tells.
void Segment::Mark(std::string bytes) {
  marked_ = true;
  (void)file_->WriteAt(size_, {{bytes.data(), bytes.size()}});
}

absl::Status Segment::Close() {
  if (marked_) return CutTo(size_);
  if (zeroed_to_ > size_) (void)file_->Truncate(size_);
  return absl::OkStatus();
}

absl::StatusOr<std::string> Segment::Read(uint64_t offset, size_t bytes) const {
  std::string out(bytes, '\0');
  const auto read = file_->ReadAt(offset, out.data(), bytes);
  if (!read.ok()) return read.status();
  if (*read == bytes) return out;
  return absl::DataLossError(absl::StrCat("raft log: ", path_, " ends too early"));
}

absl::Status Segment::CutTo(uint64_t size) {
  OPENEFS_CHECK(size <= size_);
  absl::Status status = file_->Truncate(size);
  if (status.ok()) status = file_->Sync();
  if (!status.ok()) return OfLog(status);
  size_ = size;
  return absl::OkStatus();
}

// One after the other, also after a crash: a hole among the segments would look like damage.
absl::Status Segment::Delete() {
  absl::Status status = files_->Remove(path_);
  if (status.ok()) status = files_->SyncDirectory(path_.substr(0, path_.rfind('/')));
  return OfLog(status);
}

}  // namespace openefs::replication
