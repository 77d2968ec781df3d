#include "replication/node/io/volatile_file.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "common/log.h"
#include "common/random.h"
#include "replication/log/log_format.h"

namespace openefs::replication {
namespace {

// Ten times what is held at most, so that little is written twice.
constexpr uint64_t kMaxSavedBytes = uint64_t{16} << 20;

std::string ReadAll(FileSystem* files, const std::string& path) {
  const auto file = files->OpenExisting(path);
  if (!file.ok()) return "";
  const auto size = (*file)->Size();
  if (!size.ok()) return "";
  std::string bytes(std::min(*size, 2 * kMaxSavedBytes), '\0');
  const auto read = (*file)->ReadAt(0, bytes.data(), bytes.size());
  bytes.resize(read.ok() ? *read : 0);
  return bytes;
}

// False: the record is none of this log.
bool TakeRecord(const Record& record, GroupId group, raft::VolatileLog* log) {
  std::string_view body = record.body;
  uint64_t term = 0;
  uint64_t number = 0;
  uint64_t needed = 0;
  const bool fits = record.group == group && record.kind == RecordKind::kVolatile &&
                    GetInt(body, term) && GetInt(body, number) && GetInt(body, needed);
  if (!fits) return false;
  if (log->term() != term) log->Begin(term);
  if (number > log->last() + 1) log->ForgetBelow(number);
  if (number == log->last() + 1) log->Append(std::make_shared<const std::string>(body));
  log->ForgetBelow(needed);
  return true;
}

// As far as it is whole.
raft::VolatileLog Parse(const std::string& bytes, const SegmentHeader& header,
                        const FileCipher& cipher, GroupId group) {
  raft::VolatileLog log;
  std::string body;
  std::string_view rest = std::string_view(bytes).substr(kSegmentHeaderBytes);
  for (uint64_t sequence = 1;; ++sequence) {
    const auto frame = DecodeFrameHeader(rest, header.salt);
    if (!frame.has_value() || frame->sequence != sequence) return log;
    if (rest.size() < FrameBytes(frame->payload_bytes)) return log;
    std::string_view payload = rest.substr(kFrameHeaderBytes, frame->payload_bytes);
    while (!payload.empty()) {
      const std::optional<Record> record = DecodeRecord(payload, header.salt);
      if (!record.has_value()) return log;
      const auto offset = static_cast<uint64_t>(payload.data() - bytes.data());
      if (!TakeRecord(Decrypted(*record, cipher, offset, body), group, &log)) return log;
      payload.remove_prefix(record->bytes());
    }
    rest.remove_prefix(FrameBytes(frame->payload_bytes));
  }
}

}  // namespace

VolatileFile::VolatileFile(FileSystem* files, std::string path, GroupId group, NodeKeyPtr node_key)
    : files_(files), path_(std::move(path)), group_(group), node_key_(std::move(node_key)) {}

raft::VolatileLog VolatileFile::Load() {
  const std::string bytes = ReadAll(files_, path_);
  const auto header = DecodeSegmentHeader(bytes);
  if (!header.has_value()) return {};
  const auto cipher = OpenFileKey(header->sealed_key, node_key_.get());
  if (!cipher.ok()) return {};  // LogStore::Open refuses another key before
  raft::VolatileLog log = Parse(bytes, *header, *cipher, group_);
  // Nobody may be able to read it any more when the older key goes.
  if (node_key_ != nullptr && NeedsOlderKey(header->sealed_key, *node_key_)) {
    (void)(log.empty() ? files_->Remove(path_) : Write(log));
  }
  return log;
}

void VolatileFile::Keep(const raft::VolatileLog& log) {
  if (log.empty() || (log.term() == term_ && log.last() <= last_)) return;
  const absl::Status written = Write(log);
  if (written.ok() || std::exchange(failed_, true)) return;
  Log(LogLevel::kWarning, "raft.volatile_log_in_memory_alone",
      {{"file", path_}, {"why", written.ToString()}});
}

absl::Status VolatileFile::Write(const raft::VolatileLog& log) {
  const bool follows = file_ != nullptr && term_ == log.term() && size_ < kMaxSavedBytes;
  uint64_t first = std::max(last_ + 1, log.first());
  if (!follows) {
    if (absl::Status begun = BeginFile(); !begun.ok()) return begun;
    first = log.first();
  }
  absl::Status written = Append(log, first);
  // A new file takes the old one's name when it has everything.
  if (written.ok() && !follows) written = files_->Rename(path_ + ".new", path_);
  if (!written.ok()) {
    file_.reset();  // what it ends with is not known, or its name: the next call begins anew
    return written;
  }
  term_ = log.term();
  last_ = log.last();
  return absl::OkStatus();
}

absl::Status VolatileFile::BeginFile() {
  file_.reset();
  if (absl::Status removed = files_->Remove(path_ + ".new"); !removed.ok()) return removed;
  auto file = files_->Open(path_ + ".new");
  if (!file.ok()) return file.status();
  salt_ = SystemRandom::Get()->Next64();
  frames_ = 0;
  FileKey key = MakeFileKey(node_key_.get());
  cipher_ = std::move(key.cipher);
  std::string header = EncodeSegmentHeader(
      {.number = 1, .salt = salt_, .first_frame = 1, .sealed_key = std::move(key.sealed)});
  if (auto written = (*file)->WriteAt(0, {{header.data(), header.size()}}); !written.ok()) {
    return written;
  }
  size_ = header.size();
  file_ = *std::move(file);
  return absl::OkStatus();
}

absl::Status VolatileFile::Append(const raft::VolatileLog& log, uint64_t first) {
  FrameWriter writer(salt_, cipher_, size_);
  for (uint64_t number = first; number <= log.last(); ++number) {
    std::string head;
    PutInt(head, log.term());
    PutInt(head, number);
    PutInt(head, log.first());
    writer.AddRecord(group_, RecordKind::kVolatile, head, *log.At(number));
  }
  std::string frame = std::move(writer).Finish(++frames_);
  if (auto written = file_->WriteAt(size_, {{frame.data(), frame.size()}}); !written.ok()) {
    return written;
  }
  size_ += frame.size();
  return absl::OkStatus();
}

}  // namespace openefs::replication
