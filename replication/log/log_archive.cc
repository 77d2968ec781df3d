#include "replication/log/log_archive.h"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/file_system.h"
#include "common/files.h"
#include "common/random.h"
#include "common/return_if_error.h"
#include "replication/log/records.h"
#include "replication/log/segment.h"
#include "replication/log/set_aside.h"

namespace openefs::replication {
namespace {

using EntryVisitor = absl::FunctionRef<absl::Status(GroupId, raft::Entry)>;

// A reader holds one in memory, with its twin.
constexpr uint64_t kArchiveSegmentBytes = uint64_t{32} << 20;
constexpr size_t kSectorBytes = 4'096;

std::string TwinOf(const std::string& segment) { return segment + ".twin"; }

// Sectors that the disk cannot read are zeros. A missing file is empty.
absl::StatusOr<std::string> ReadWhatIsLeft(const std::string& path) {
  const auto opened = PosixFileSystem()->OpenExisting(path);
  if (absl::IsNotFound(opened.status())) return "";
  OPENEFS_RETURN_IF_ERROR(opened.status());
  File* const file = opened->get();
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

// The size of the frame at `offset`. 0: none is there, or it is damaged.
size_t IntactFrameBytes(std::string_view bytes, size_t offset, uint64_t salt) {
  bytes.remove_prefix(std::min(offset, bytes.size()));
  const auto frame = DecodeFrameHeader(bytes, salt);
  if (!frame.has_value() || FrameBytes(frame->payload_bytes) > bytes.size()) return 0;
  std::string_view records = bytes.substr(kFrameHeaderBytes, frame->payload_bytes);
  while (const auto record = DecodeRecord(records, salt)) records.remove_prefix(record->bytes());
  return records.empty() ? FrameBytes(frame->payload_bytes) : 0;
}

// Gives `bytes` what is intact only in `twin`. Returns where its last intact frame ends.
size_t FillFromTwin(std::string& bytes, std::string_view twin) {
  bytes.resize(std::max(bytes.size(), twin.size()));
  if (!DecodeSegmentHeader(bytes).has_value() && DecodeSegmentHeader(twin).has_value())
    twin.copy(bytes.data(), kSegmentHeaderBytes);
  const auto header = DecodeSegmentHeader(bytes);
  if (!header.has_value()) return 0;
  size_t end = kSegmentHeaderBytes;
  for (size_t offset = end; offset < bytes.size();) {
    size_t size = IntactFrameBytes(bytes, offset, header->salt);
    if (size == 0) {
      size = IntactFrameBytes(twin, offset, header->salt);
      if (size != 0) twin.copy(bytes.data() + offset, size, offset);
    }
    offset += size == 0 ? kFrameAlignment : size;
    if (size != 0) end = offset;
  }
  return end;
}

// Makes the file, which holds `bytes`, begin with `wanted`. True: it was damaged, not just short.
absl::StatusOr<bool> Overwrite(const std::string& path, std::string_view bytes,
                               std::string_view wanted) {
  if (bytes.starts_with(wanted)) return false;
  OPENEFS_ASSIGN_OR_RETURN(const auto file, PosixFileSystem()->Open(path));
  for (size_t at = 0; at < wanted.size(); at += kSectorBytes) {
    std::string sector(wanted.substr(at, kSectorBytes));
    if (!bytes.substr(std::min(at, bytes.size())).starts_with(sector))
      OPENEFS_RETURN_IF_ERROR(file->WriteAt(at, {{sector.data(), sector.size()}}));
  }
  OPENEFS_RETURN_IF_ERROR(file->Sync());
  return !wanted.starts_with(bytes);
}

absl::StatusOr<int> MendSegment(const std::string& path) {
  for (const std::string& each : {path, TwinOf(path)}) {
    if (const auto file = PosixFileSystem()->OpenExisting(each); file.ok()) (*file)->DropCache();
  }
  OPENEFS_ASSIGN_OR_RETURN(const std::string own, ReadWhatIsLeft(path));
  OPENEFS_ASSIGN_OR_RETURN(const std::string twin, ReadWhatIsLeft(TwinOf(path)));
  std::string whole = own;
  whole.resize(FillFromTwin(whole, twin));
  OPENEFS_ASSIGN_OR_RETURN(const bool has_mended_own, Overwrite(path, own, whole));
  OPENEFS_ASSIGN_OR_RETURN(const bool has_mended_twin, Overwrite(TwinOf(path), twin, whole));
  return int{has_mended_own} + int{has_mended_twin};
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

absl::Status ScanSegment(std::string_view bytes, const SealingKey* node_key, EntryVisitor visit,
                         const std::function<void()>& on_frame) {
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
    if (on_frame) on_frame();
    const size_t begin = offset + kFrameHeaderBytes;
    OPENEFS_RETURN_IF_ERROR(ScanRecords(bytes.substr(0, begin + frame->payload_bytes), begin,
                                        header->salt, *cipher, visit));
    offset += FrameBytes(frame->payload_bytes);
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<std::string>> SegmentPathsIn(const std::string& directory) {
  std::vector<std::string> paths;
  std::error_code unknown;
  if (!std::filesystem::exists(directory, unknown) && !unknown) return paths;
  OPENEFS_ASSIGN_OR_RETURN(const std::vector<uint64_t> numbers,
                           SegmentsIn(PosixFileSystem(), directory));
  for (const uint64_t number : numbers)
    paths.push_back(absl::StrCat(directory, "/", Segment::FileName(number)));
  return paths;
}

}  // namespace

absl::Status LogArchive::BeginSegment() {
  FileSystem* const files = PosixFileSystem();
  OPENEFS_RETURN_IF_ERROR(files->SyncDirectory(directory_));  // a listing would create it
  OPENEFS_ASSIGN_OR_RETURN(const std::vector<uint64_t> numbers, SegmentsIn(files, directory_));
  // A process that was killed may have left frames unsynced, and the new ones build on them.
  if (!numbers.empty()) {
    const auto before = files->OpenExisting(
        TwinOf(absl::StrCat(directory_, "/", Segment::FileName(numbers.back()))));
    if (before.ok()) OPENEFS_RETURN_IF_ERROR((*before)->Sync());
  }
  FileKey key = MakeFileKey(node_key_.get());
  header_ = {.number = numbers.empty() ? 1 : numbers.back() + 1,
             .salt = SystemRandom::Get()->Next64(),
             .first_frame = next_frame_,
             .sealed_key = key.sealed};
  cipher_ = std::move(key.cipher);
  path_ = absl::StrCat(directory_, "/", Segment::FileName(header_.number));
  absl::Status created = WriteFileDurably(TwinOf(path_), EncodeSegmentHeader(header_));
  if (created.ok()) created = Segment::Create(files, directory_, header_, cipher_, 0).status();
  if (created.ok()) {
    size_ = zeroed_to_ = kSegmentHeaderBytes;
  } else {
    files->Remove(path_).IgnoreError();  // or a full disk would collect empty files
  }
  return created;
}

// An offset that a failed write has used gets no other bytes, because they would share a key
// stream.
absl::Status LogArchive::Append(const EntriesByGroup& entries) {
  Repeat();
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
  const uint64_t end = offset + frame.size();
  const bool grows = end > zeroed_to_;
  std::string zeros(grows && frame.size() < kZeroAheadBytes / 4 ? kZeroAheadBytes : 0, '\0');
  OPENEFS_ASSIGN_OR_RETURN(const auto file, PosixFileSystem()->OpenExisting(TwinOf(path_)));
  OPENEFS_RETURN_IF_ERROR(
      file->WriteAt(offset, {{frame.data(), frame.size()}, {zeros.data(), zeros.size()}}));
  OPENEFS_RETURN_IF_ERROR(file->Sync());
  if (grows) zeroed_to_ = end + zeros.size();
  size_ = end;
  unrepeated_ = std::move(frame);
  return absl::OkStatus();
}

void LogArchive::Repeat() {
  std::string frame = std::exchange(unrepeated_, {});
  if (frame.empty()) return;
  if (const auto file = PosixFileSystem()->OpenExisting(path_); file.ok())
    (*file)->WriteAt(size_ - frame.size(), {{frame.data(), frame.size()}}).IgnoreError();
}

absl::Status ScanLog(const std::string& directory, const SealingKey* node_key, EntryVisitor visit,
                     const std::function<void()>& on_frame) {
  OPENEFS_ASSIGN_OR_RETURN(const std::vector<std::string> paths, SegmentPathsIn(directory));
  for (const std::string& path : paths) {
    OPENEFS_ASSIGN_OR_RETURN(std::string bytes, ReadWhatIsLeft(path));
    OPENEFS_ASSIGN_OR_RETURN(const std::string twin, ReadWhatIsLeft(TwinOf(path)));
    if (!twin.empty()) FillFromTwin(bytes, twin);
    OPENEFS_RETURN_IF_ERROR(ScanSegment(bytes, node_key, visit, on_frame));
  }
  return absl::OkStatus();
}

absl::StatusOr<int> MendArchive(const std::string& directory) {
  OPENEFS_ASSIGN_OR_RETURN(const std::vector<std::string> paths, SegmentPathsIn(directory));
  int damaged = 0;
  for (const std::string& path : paths) {
    OPENEFS_ASSIGN_OR_RETURN(const int files, MendSegment(path));
    damaged += files;
  }
  return damaged;
}

}  // namespace openefs::replication
