#include "server/cache/read_only_segment.h"

#include <algorithm>
#include <array>
#include <utility>

#include "common/snapshots.h"
#include "google/protobuf/io/coded_stream.h"
#include "google/protobuf/wire_format_lite.h"
#include "metadata/client/open_stateids.h"
#include "metadata/contract/inode_leases.h"
#include "proto/nfs4.h"

namespace openefs::cache {
namespace {

// Serializes a part of a request, without a copy of the part.
void AppendField(int number, const google::protobuf::MessageLite& value, std::string* message) {
  using google::protobuf::internal::WireFormatLite;
  using google::protobuf::io::CodedOutputStream;
  const size_t bytes = value.ByteSizeLong();
  std::array<uint8_t, 10> head;  // two varints of 32 bits
  uint8_t* end = WireFormatLite::WriteTagToArray(number, WireFormatLite::WIRETYPE_LENGTH_DELIMITED,
                                                 head.data());
  end = CodedOutputStream::WriteVarint32ToArray(static_cast<uint32_t>(bytes), end);
  message->append(head.data(), end);
  message->resize(message->size() + bytes);
  value.SerializeWithCachedSizesToArray(
      reinterpret_cast<uint8_t*>(message->data() + message->size() - bytes));
}

bool OnlyReads(const pb::Open& open) {
  return open.share_access() == nfs4::OPEN4_SHARE_ACCESS_READ && open.share_deny() == 0 &&
         open.create_mode() == pb::Open::NO_CREATE && !open.has_delegation() && !open.reclaim() &&
         open.delegate_for_ms() == 0 && open.owner().owner().size() <= nfs4::NFS4_OPAQUE_LIMIT &&
         open.name() != kSnapshotDirectoryName;
}

// A quick look, before anything is serialized.
bool MayOnlyRead(const pb::Operation& operation) {
  switch (operation.kind_case()) {
    case pb::Operation::kPutFile:
    case pb::Operation::kPutRoot:
    case pb::Operation::kGetFile:
    case pb::Operation::kAccess:
    case pb::Operation::kReadLink:
    case pb::Operation::kGetXattr:
    case pb::Operation::kListXattrs:
    case pb::Operation::kReadPlan:
      return true;
    case pb::Operation::kLookup:
      return operation.lookup().name() != kSnapshotDirectoryName;
    case pb::Operation::kGetAttr:
      return !operation.get_attr().want_usage() && !operation.get_attr().want_quotas();
    case pb::Operation::kReadDir:
      return !operation.read_dir().want_usage();
    case pb::Operation::kOpen:
      return OnlyReads(operation.open());
    case pb::Operation::kClose:
      return true;
    default:
      return false;
  }
}

// The functions return false if only the leader can run the segment.
class Translation {
 public:
  explicit Translation(const pb::SegmentRequest& request) : request_(request) {}

  std::optional<ReadOnlySegment> Run() && {
    constexpr size_t kUsualBytes = 128;
    segment_.question.reserve(kUsualBytes);
    const pb::Operation& first = request_.operations(0);
    if (!first.has_put_file() && !first.has_put_root() && !AddCurrentFile()) return std::nullopt;
    for (int i = 0; i < request_.operations_size(); ++i) {
      if (!Add(i, request_.operations(i))) return std::nullopt;
    }
    if (segment_.UsesOpens() && metadata::SessionClientOf(request_) == 0) return std::nullopt;
    return std::move(segment_);
  }

 private:
  static constexpr int kNone = ReadOnlySegment::kNone;

  bool AddHandle(const pb::FileRef& file) {
    segment_.handles.push_back(file.inode());
    return file.fs_id() == request_.fs_id() && file.snapshot() == 0;
  }

  bool AddCurrentFile() {
    pb::Registers registers;
    *registers.mutable_current() = request_.registers().current();
    AppendField(pb::SegmentRequest::kRegistersFieldNumber, registers, &segment_.question);
    return AddHandle(registers.current());
  }

  bool Add(int position, const pb::Operation& operation) {
    if (SetsCurrentFile(operation)) {
      if (std::min({segment_.open_at, segment_.read_at, segment_.close_at}) != kNone) return false;
      segment_.keeps_current_file = false;
    }
    if (operation.has_open()) return AddOpen(position, operation.open());
    if (operation.has_read_plan()) return AddRead(position, operation.read_plan());
    if (operation.has_close()) return AddClose(position, operation.close());
    if (operation.has_put_file() && !AddHandle(operation.put_file().file())) return false;
    if (operation.has_put_root()) {
      if (operation.put_root().fs_id() != request_.fs_id()) return false;
      segment_.handles.push_back(kRootInode);
    }
    return Append(operation);
  }

  bool AddOpen(int position, const pb::Open& open) {
    segment_.open_at = position;
    pb::Operation check;
    check.mutable_check_open()->set_claim(open.claim());
    check.mutable_check_open()->set_name(open.name());
    return Append(check);
  }

  // Whoever may read without an open may read with one. The leader decides the other cases.
  bool AddRead(int position, const pb::ReadPlan& read) {
    if (segment_.read_at != kNone || segment_.close_at != kNone) return false;
    segment_.read_at = position;
    const bool follows_open =
        segment_.open_at != kNone && metadata::IsCurrentStateid(read.stateid());
    if (!follows_open && !metadata::IsAnonymousStateid(read.stateid())) {
      const std::optional<NamedOpen> open = ResolveOpen(request_, position, read.stateid());
      if (!open.has_value() || segment_.open_at != kNone) return false;
      segment_.read = *open;
    }
    pb::Operation anonymous;
    anonymous.mutable_read_plan()->set_offset(read.offset());
    anonymous.mutable_read_plan()->set_count(read.count());
    return Append(anonymous);
  }

  bool AddClose(int position, const pb::Close& close) {
    const std::optional<NamedOpen> open = ResolveOpen(request_, position, close.stateid());
    if (!open.has_value() || !metadata::IsLeasedState(open->state)) return false;
    if (segment_.open_at != kNone || segment_.close_at != kNone) return false;
    segment_.close_at = position;
    segment_.closed = *open;
    pb::Operation nothing;
    nothing.mutable_get_file();
    return Append(nothing);
  }

  bool Append(const pb::Operation& operation) {
    AppendField(pb::SegmentRequest::kOperationsFieldNumber, operation, &segment_.question);
    return true;
  }

  const pb::SegmentRequest& request_;
  ReadOnlySegment segment_;
};

}  // namespace

bool SetsCurrentFile(const pb::Operation& operation) {
  return operation.has_put_file() || operation.has_put_root() || operation.has_restore_file() ||
         operation.has_lookup() || operation.has_lookup_parent() || operation.has_create() ||
         operation.has_open();
}

std::optional<NamedOpen> ResolveOpen(const pb::SegmentRequest& request, int position,
                                     const pb::Stateid& stateid) {
  const pb::Stateid* meant = &stateid;
  if (metadata::IsCurrentStateid(stateid)) {
    for (int i = 0; i < position; ++i) {
      const pb::Operation& earlier = request.operations(i);
      if (SetsCurrentFile(earlier) || earlier.has_close() || earlier.has_open_downgrade() ||
          earlier.has_lock() || earlier.has_unlock()) {
        return std::nullopt;
      }
    }
    meant = &request.registers().current_stateid();
  }
  const uint64_t state = metadata::OpenNamedBy(*meant);
  if (state == 0) return std::nullopt;
  return NamedOpen{state, meant->seqid()};
}

std::optional<ReadOnlySegment> ReadOnlySegment::Of(const pb::SegmentRequest& request) {
  if (request.operations().empty() || request.tell_overtaken() ||
      !std::ranges::all_of(request.operations(), MayOnlyRead)) {
    return std::nullopt;
  }
  return Translation(request).Run();
}

bool ReadOnlySegment::IsSettledBy(const pb::SegmentResponse& answer) const {
  if (answer.results().empty()) return false;
  const int last = answer.results_size() - 1;
  switch (answer.results(last).error()) {
    case pb::FS_OK:
      return true;
    case pb::FS_NOENT:
    case pb::FS_ACCESS:
    case pb::FS_NOXATTR:
      return last <= open_at && last < read_at && last < close_at;  // so no open has been touched
    default:
      return false;
  }
}

void ReadOnlySegment::Complete(const pb::SegmentRequest& request, const pb::Stateid& opened,
                               pb::SegmentResponse* answer) const {
  const pb::Registers& before = request.registers();
  pb::Registers& after = *answer->mutable_registers();
  if (before.has_saved()) *after.mutable_saved() = before.saved();
  if (before.has_saved_stateid()) *after.mutable_saved_stateid() = before.saved_stateid();
  if (keeps_current_file && before.has_current_stateid()) {
    *after.mutable_current_stateid() = before.current_stateid();
  }
  if (answer->results().rbegin()->error() != pb::FS_OK) return;
  if (open_at != kNone) {
    *answer->mutable_results(open_at)->mutable_open()->mutable_stateid() = opened;
    *after.mutable_current_stateid() = opened;
  }
  if (close_at != kNone) {
    *after.mutable_current_stateid() = metadata::InvalidStateid();
    *answer->mutable_results(close_at)->mutable_stateid() = after.current_stateid();
  }
}

}  // namespace openefs::cache
