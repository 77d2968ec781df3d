#include "replication/log/log_archive.h"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "common/assign_or_return.h"
#include "common/file_system.h"
#include "common/random.h"
#include "common/return_if_error.h"
#include "replication/log/records.h"
#include "replication/log/segment.h"
#include "replication/log/set_aside.h"

namespace openefs::replication {
namespace {

using EntryVisitor = absl::FunctionRef<absl::Status(GroupId, raft::Entry)>;

// A reader holds one in memory.
constexpr uint64_t kArchiveSegmentBytes = uint64_t{64} << 20;
constexpr size_t kSectorBytes = 4'096;

// Sectors that the disk cannot read are zeros.
absl::StatusOr<std::string> ReadWhatIsLeft(const std::string& path) {
  OPENEFS_ASSIGN_OR_RETURN(const auto file, PosixFileSystem()->OpenExisting(path));
  OPENEFS_ASSIGN_OR_RETURN(const uint64_t size, file->Size());
  std::string bytes(size, '\0');
  const absl::Status whole = file->ReadAt(0, bytes.data(), bytes.size()).status();
  if (whole.ok()) return bytes;
  if (!absl::IsDataLoss(whole)) return whole;
  for (size_t at = 0; at < bytes.size(); at += kSectorBytes) {
    const size_t length = std::min(kSectorBytes, bytes.size() - at);
    if (!file->ReadAt(at, bytes.data() + at, length).ok()) bytes.replace(at, length, length, '\0');
  }
  return bytes;
}

// The records from `offset` to the end of `bytes`, or to the first that is damaged.
absl::Status ScanRecords(std::string_view bytes, size_t offset, uint64_t salt,
                         const FileCipher& cipher, EntryVisitor visit) {
  std::string body;
  while (const auto stored = DecodeRecord(bytes.substr(offset), salt)) {
    if (stored->kind == RecordKind::kEntry) {
      auto entry = DecodeEntry(Decrypted(*stored, cipher, offset, body).body);
      if (entry.has_value()) OPENEFS_RETURN_IF_ERROR(visit(stored->group, *std::move(entry)));
    }
    offset += stored->bytes();
  }
  return absl::OkStatus();
}

absl::Status ScanSegment(std::string_view bytes, const SealingKey* node_key, EntryVisitor visit) {
  const auto header = DecodeSegmentHeader(bytes);
  if (!header.has_value()) return absl::OkStatus();
  const absl::StatusOr<FileCipher> cipher = OpenFileKey(header->sealed_key, node_key);
  if (!cipher.ok()) return absl::OkStatus();
  for (size_t offset = kSegmentHeaderBytes; offset + kFrameHeaderBytes <= bytes.size();) {
    const auto frame = DecodeFrameHeader(bytes.substr(offset), header->salt);
    if (!frame.has_value()) {
      offset += kFrameAlignment;
      continue;
    }
    const size_t begin = offset + kFrameHeaderBytes;
    OPENEFS_RETURN_IF_ERROR(ScanRecords(bytes.substr(0, begin + frame->payload_bytes), begin,
                                        header->salt, *cipher, visit));
    offset += FrameBytes(frame->payload_bytes);
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status LogArchive::BeginSegment() {
  FileSystem* const files = PosixFileSystem();
  OPENEFS_RETURN_IF_ERROR(files->SyncDirectory(directory_));  // a listing would create it
  OPENEFS_ASSIGN_OR_RETURN(const std::vector<uint64_t> numbers, SegmentsIn(files, directory_));
  FileKey key = MakeFileKey(node_key_.get());
  header_ = {.number = numbers.empty() ? 1 : numbers.back() + 1,
             .salt = SystemRandom::Get()->Next64(),
             .first_frame = next_frame_,
             .sealed_key = key.sealed};
  cipher_ = std::move(key.cipher);
  path_ = absl::StrCat(directory_, "/", Segment::FileName(header_.number));
  const absl::Status created = Segment::Create(files, directory_, header_, cipher_, 0).status();
  if (created.ok()) {
    size_ = kSegmentHeaderBytes;
  } else {
    files->Remove(path_).IgnoreError();  // or a full disk would collect empty files
  }
  return created;
}

// An offset that a failed write has used gets no other bytes, because they would share a key
// stream.
absl::Status LogArchive::Append(const EntriesByGroup& entries) {
  if (size_ == 0 || size_ >= kArchiveSegmentBytes) {
    size_ = 0;
    OPENEFS_RETURN_IF_ERROR(BeginSegment());
  }
  const uint64_t offset = std::exchange(size_, 0);
  FrameWriter writer(header_.salt, cipher_, offset);
  for (const auto& [group, some] : entries) {
    for (const raft::Entry& entry : some) {
      writer.AddRecord(group, RecordKind::kEntry, EncodeEntryHead(entry),
                       entry.data == nullptr ? std::string_view() : *entry.data);
    }
  }
  std::string frame = std::move(writer).Finish(next_frame_++);
  OPENEFS_ASSIGN_OR_RETURN(const auto file, PosixFileSystem()->OpenExisting(path_));
  OPENEFS_RETURN_IF_ERROR(file->WriteAt(offset, {{frame.data(), frame.size()}}));
  OPENEFS_RETURN_IF_ERROR(file->Sync());
  size_ = offset + frame.size();
  return absl::OkStatus();
}

absl::Status ScanLog(const std::string& directory, const SealingKey* node_key, EntryVisitor visit,
                     size_t newest_segments) {
  std::error_code unknown;
  if (!std::filesystem::exists(directory, unknown) && !unknown) return absl::OkStatus();
  OPENEFS_ASSIGN_OR_RETURN(const std::vector<uint64_t> numbers,
                           SegmentsIn(PosixFileSystem(), directory));
  for (const uint64_t number :
       absl::MakeConstSpan(numbers).last(std::min(numbers.size(), newest_segments))) {
    OPENEFS_ASSIGN_OR_RETURN(
        const std::string bytes,
        ReadWhatIsLeft(absl::StrCat(directory, "/", Segment::FileName(number))));
    OPENEFS_RETURN_IF_ERROR(ScanSegment(bytes, node_key, visit));
  }
  return absl::OkStatus();
}

}  // namespace openefs::replication
