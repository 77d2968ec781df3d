#include "common/calls/frame.h"

#include <optional>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/calls/piece_reader.h"
#include "common/check.h"

namespace openefs::calls {
namespace {

// Pieces below this are copied together: a slice of its own costs more than so many bytes.
constexpr size_t kCopyBelow = 1024;

// Of openefs.pb.Frame, and of the only field of openefs.pb.Batch.
enum Field : uint32_t {
  kKind = 1,
  kMethod = 2,
  kCallId = 3,
  kStatus = 4,
  kMessage = 5,
  kPayload = 6,
  kLane = 7,
  kFlow = 8,
};
constexpr uint32_t kFramesOfBatch = 1;

// How protobuf lays out a field.
enum WireType : uint32_t { kVarint = 0, kFixed64 = 1, kBytes = 2, kFixed32 = 5 };

constexpr uint32_t Tag(uint32_t field, WireType type) { return field << 3 | type; }

constexpr auto kLastStatus = static_cast<uint64_t>(absl::StatusCode::kUnauthenticated);

void AddVarint(std::string& out, uint64_t value) {
  for (; value >= 0x80; value >>= 7) out.push_back(static_cast<char>(value | 0x80));
  out.push_back(static_cast<char>(value));
}

void AddNumber(std::string& out, Field field, uint64_t value) {
  if (value == 0) return;
  AddVarint(out, Tag(field, kVarint));
  AddVarint(out, value);
}

void AddLength(std::string& out, Field field, size_t bytes) {
  if (bytes == 0) return;
  AddVarint(out, Tag(field, kBytes));
  AddVarint(out, bytes);
}

// Collects pieces, small ones copied into shared runs.
class BatchWriter {
 public:
  void AppendCopy(std::string_view bytes) { small_.append(bytes); }
  void Append(Buffer piece) {
    if (piece.size() < kCopyBelow) {
      small_.append(piece.view());
      return;
    }
    EndRun();
    pieces_.push_back(std::move(piece));
  }
  void AppendString(std::string bytes) {
    if (bytes.size() < kCopyBelow) {
      small_ += bytes;
    } else {
      Append(Buffer::FromString(std::move(bytes)));
    }
  }
  BufferList Finish() && {
    EndRun();
    return std::move(pieces_);
  }

 private:
  void EndRun() {
    if (!small_.empty()) pieces_.push_back(Buffer::FromString(std::exchange(small_, {})));
  }

  BufferList pieces_;
  std::string small_;
};

void Encode(Frame frame, BatchWriter& out) {
  const size_t payload_bytes = TotalBytes(frame.message.payload);
  std::string before;  // the message
  AddNumber(before, kKind, static_cast<uint64_t>(frame.kind));
  AddNumber(before, kMethod, frame.method);
  AddNumber(before, kCallId, frame.call_id);
  AddNumber(before, kStatus, static_cast<uint64_t>(frame.status));
  AddNumber(before, kLane, static_cast<uint64_t>(frame.message.lane));
  AddNumber(before, kFlow, frame.message.flow);
  AddLength(before, kMessage, frame.message.header.size());
  std::string between;  // it and the payload
  AddLength(between, kPayload, payload_bytes);
  std::string head;
  AddVarint(head, Tag(kFramesOfBatch, kBytes));
  AddVarint(head, before.size() + frame.message.header.size() + between.size() + payload_bytes);
  out.AppendCopy(head);
  out.AppendCopy(before);
  out.AppendString(std::move(frame.message.header));
  out.AppendCopy(between);
  for (Buffer& piece : frame.message.payload) out.Append(std::move(piece));
}

absl::Status Malformed(const char* what) {
  return absl::InvalidArgumentError(absl::StrCat("batch: ", what));
}

// What a later version adds is passed over.
absl::Status SkipField(PieceReader& reader, uint64_t tag, size_t end) {
  uint64_t bytes = 0;
  switch (tag & 7) {
    case kVarint:
      return reader.Varint() ? absl::OkStatus() : Malformed("truncated");
    case kFixed64:
      bytes = 8;
      break;
    case kFixed32:
      bytes = 4;
      break;
    case kBytes:
      bytes = reader.Varint().value_or(UINT64_MAX);
      break;
    default:
      return Malformed("unknown type of field");
  }
  if (reader.left() < end || bytes > reader.left() - end) return Malformed("truncated");
  reader.Skip(bytes);
  return absl::OkStatus();
}

// The bytes of the frame's message or payload, which the reader stands before.
absl::Status ReadBytes(PieceReader& reader, uint64_t tag, size_t end, Message& message) {
  const std::optional<uint64_t> bytes = reader.Varint();
  if (!bytes || reader.left() < end || *bytes > reader.left() - end) return Malformed("truncated");
  if (tag == Tag(kPayload, kBytes)) {
    message.payload = reader.Share(*bytes);
  } else {
    message.header.resize(*bytes);
    reader.Copy(message.header.data(), *bytes);
  }
  return absl::OkStatus();
}

absl::Status SetNumber(Frame& frame, uint64_t tag, uint64_t value) {
  switch (tag) {
    case Tag(kKind, kVarint):
      if (value < 1 || value > static_cast<uint64_t>(FrameKind::kOneWay)) {
        return Malformed("unknown kind");
      }
      frame.kind = static_cast<FrameKind>(value);
      break;
    case Tag(kMethod, kVarint):
      if (value > UINT32_MAX) return Malformed("no method");
      frame.method = static_cast<uint32_t>(value);
      break;
    case Tag(kCallId, kVarint):
      frame.call_id = value;
      break;
    case Tag(kLane, kVarint):
      frame.message.lane = value < kLanes ? static_cast<Lane>(value) : Lane::kRequests;
      break;
    case Tag(kFlow, kVarint):
      frame.message.flow = value;
      break;
    default:
      if (value > kLastStatus) return Malformed("unknown status");
      frame.status = static_cast<absl::StatusCode>(value);
  }
  return absl::OkStatus();
}

absl::Status ReadField(PieceReader& reader, size_t end, Frame& frame) {
  const std::optional<uint64_t> tag = reader.Varint();
  if (!tag) return Malformed("truncated");
  switch (*tag) {
    case Tag(kKind, kVarint):
    case Tag(kMethod, kVarint):
    case Tag(kCallId, kVarint):
    case Tag(kLane, kVarint):
    case Tag(kFlow, kVarint):
    case Tag(kStatus, kVarint): {
      const std::optional<uint64_t> value = reader.Varint();
      return value ? SetNumber(frame, *tag, *value) : Malformed("truncated");
    }
    case Tag(kMessage, kBytes):
    case Tag(kPayload, kBytes):
      return ReadBytes(reader, *tag, end, frame.message);
    default:
      return SkipField(reader, *tag, end);
  }
}

absl::StatusOr<Frame> DecodeFrame(PieceReader& reader) {
  const std::optional<uint64_t> tag = reader.Varint();
  if (tag != Tag(kFramesOfBatch, kBytes)) return Malformed("no frame");
  const std::optional<uint64_t> bytes = reader.Varint();
  if (!bytes || *bytes > reader.left()) return Malformed("truncated");
  if (*bytes > kMaxFrameBytes) return Malformed("a frame is too long");
  const size_t end = reader.left() - *bytes;  // what is left behind it
  Frame frame{.kind = {}};
  while (reader.left() > end) {
    if (absl::Status read = ReadField(reader, end, frame); !read.ok()) return read;
  }
  if (reader.left() != end) return Malformed("a field is longer than its frame");
  if (frame.kind == FrameKind{}) return Malformed("a frame without a kind");
  const bool failed = frame.status != absl::StatusCode::kOk;
  if (failed && frame.kind != FrameKind::kReply) return Malformed("status in a request");
  return frame;
}

}  // namespace

size_t FrameBytes(const Frame& frame) {
  return kFrameOverheadBytes + frame.message.header.size() + TotalBytes(frame.message.payload);
}

Footprint FootprintOf(const Frame& request) {
  return {request.message.lane, request.message.flow, FrameBytes(request)};
}

absl::StatusOr<std::vector<Frame>> DecodeBatch(const BufferList& batch) {
  PieceReader reader(batch);
  if (reader.left() > kMaxBatchBytes) return Malformed("too long");
  std::vector<Frame> frames;
  while (reader.left() > 0) {
    if (frames.size() == kMaxBatchFrames) return Malformed("too many frames");
    absl::StatusOr<Frame> frame = DecodeFrame(reader);
    if (!frame.ok()) return frame.status();
    frames.push_back(*std::move(frame));
  }
  return frames;
}

void FrameQueue::Push(Frame frame) {
  const size_t bytes = FrameBytes(frame);
  OPENEFS_CHECK(bytes <= kMaxFrameBytes);
  bytes_ += bytes;
  if (frame.kind == FrameKind::kOneWay) {
    ++one_way_frames_;
    one_way_bytes_ += bytes;
  }
  std::deque<Frame>& queue = frame.message.lane == Lane::kHeartbeats ? heartbeats_ : frames_;
  queue.push_back(std::move(frame));
}

bool FrameQueue::TakesOneWay(const Frame& frame) const {
  if (one_way_frames_ == 0) return true;
  return one_way_frames_ < kMaxOneWayMessages &&
         one_way_bytes_ + FrameBytes(frame) <= kMaxOneWayBytes;
}

void FrameQueue::Clear() {
  heartbeats_.clear();
  frames_.clear();
  bytes_ = one_way_frames_ = one_way_bytes_ = 0;
}

BufferList FrameQueue::TakeBatch() {
  BatchWriter writer;
  size_t bytes = 0;
  for (size_t n = 0; n < kMaxBatchFrames && !empty() && bytes < kBatchBytes; ++n) {
    std::deque<Frame>& queue = heartbeats_.empty() ? frames_ : heartbeats_;
    const size_t more = FrameBytes(queue.front());
    bytes += more;
    if (queue.front().kind == FrameKind::kOneWay) {
      --one_way_frames_;
      one_way_bytes_ -= more;
    }
    Encode(std::move(queue.front()), writer);
    queue.pop_front();
  }
  bytes_ -= bytes;
  return std::move(writer).Finish();
}

}  // namespace openefs::calls
