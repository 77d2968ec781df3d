#include "common/calls/frame.h"

#include <catch2/catch.hpp>
#include <string>

#include "common/random.h"
#include "proto/calls.pb.h"

namespace openefs::calls {
namespace {

std::string Join(const BufferList& pieces) {
  std::string all;
  for (const Buffer& piece : pieces) all += piece.view();
  return all;
}

// The same bytes in pieces of `step`, as a network may deliver them.
BufferList Cut(const std::string& bytes, size_t step) {
  BufferList pieces;
  const Buffer whole = Buffer::Copy(bytes);
  for (size_t at = 0; at < bytes.size(); at += step) pieces.push_back(whole.Slice(at, step));
  return pieces;
}

Frame Request(uint64_t id, std::string header, BufferList payload = {}) {
  return {.kind = FrameKind::kRequest,
          .method = 7,
          .call_id = id,
          .message = {std::move(header), std::move(payload)}};
}

std::string EncodeOne(Frame frame) {
  FrameQueue queue;
  queue.Push(std::move(frame));
  return Join(queue.TakeBatch());
}

bool Rejects(const std::string& bytes) {
  return absl::IsInvalidArgument(DecodeBatch({Buffer::Copy(bytes)}).status());
}

}  // namespace

TEST_CASE("a batch is what proto/calls.proto says") {
  FrameQueue queue;
  queue.Push(Request(0x0102030405060708, "hd", {Buffer::Copy("pay"), Buffer::Copy("load")}));
  queue.Push({.kind = FrameKind::kReply,
              .status = absl::StatusCode::kUnauthenticated,
              .call_id = 300,
              .message = {std::string(200, 'e'), {}}});
  pb::Batch batch;
  REQUIRE(batch.ParseFromString(Join(queue.TakeBatch())));
  REQUIRE(batch.frames_size() == 2);
  CHECK(batch.frames(0).kind() == pb::Frame::REQUEST);
  CHECK(batch.frames(0).method() == 7);
  CHECK(batch.frames(0).call_id() == 0x0102030405060708);
  CHECK(batch.frames(0).message() == "hd");
  CHECK(batch.frames(0).payload() == "payload");
  CHECK(batch.frames(1).kind() == pb::Frame::REPLY);
  CHECK(batch.frames(1).status() == 16);
  CHECK(batch.frames(1).message() == std::string(200, 'e'));

  const auto frames = DecodeBatch({Buffer::Copy(batch.SerializeAsString())});
  REQUIRE(frames.ok());
  CHECK(frames->at(0).message.header == "hd");
  CHECK(Join(frames->at(0).message.payload) == "payload");
  CHECK(frames->at(1).status == absl::StatusCode::kUnauthenticated);
}

TEST_CASE("a heartbeat is written before the data that waits, and keeps its lane and flow") {
  FrameQueue queue;
  const Buffer data = Buffer::FromString(std::string(kBatchBytes, 'x'));
  for (uint64_t id = 1; id <= 3; ++id) queue.Push(Request(id, "", {data}));
  Frame heartbeat = Request(4, "alive");
  heartbeat.message.lane = Lane::kHeartbeats;
  heartbeat.message.flow = UINT64_MAX;
  queue.Push(heartbeat);
  const BufferList bytes = queue.TakeBatch();
  const Frame first = DecodeBatch(bytes).value().front();
  CHECK(first.call_id == 4);
  CHECK(first.message.lane == Lane::kHeartbeats);
  CHECK(first.message.flow == UINT64_MAX);

  pb::Batch batch;
  REQUIRE(batch.ParseFromString(Join(bytes)));
  CHECK(batch.frames(0).flow() == UINT64_MAX);
  CHECK(batch.frames(0).lane() == 2);
  batch.mutable_frames(0)->set_lane(kLanes);
  const auto later = DecodeBatch({Buffer::Copy(batch.SerializeAsString())});
  CHECK(later.value().front().message.lane == Lane::kRequests);
}

TEST_CASE("what a later version adds to a frame is passed over") {
  pb::Batch batch;
  batch.add_frames()->set_kind(pb::Frame::ONE_WAY);
  auto& unknown =
      *batch.mutable_frames(0)->GetReflection()->MutableUnknownFields(batch.mutable_frames(0));
  unknown.AddVarint(100, 7);
  unknown.AddFixed32(101, 7);
  unknown.AddFixed64(102, 7);
  unknown.AddLengthDelimited(103)->assign("new");
  batch.mutable_frames(0)->set_payload("p");
  const std::string bytes = batch.SerializeAsString();
  for (const size_t step : {size_t{1}, size_t{5}, bytes.size()}) {
    const auto frames = DecodeBatch(Cut(bytes, step));
    REQUIRE(frames.ok());
    CHECK(Join(frames->at(0).message.payload) == "p");
  }
}

TEST_CASE("frames come back whole however their bytes are cut") {
  SeededRandom random(1);
  const size_t sizes[] = {0, 1, 23, 1023, 1024, 1025, 70'000};
  std::vector<Frame> sent;
  FrameQueue queue;
  for (const size_t header_bytes : sizes) {
    for (const size_t payload_bytes : sizes) {
      BufferList payload = Cut(random.Bytes(payload_bytes), 1 + payload_bytes / 3);
      sent.push_back(Request(sent.size(), random.Bytes(header_bytes), std::move(payload)));
      queue.Push(sent.back());
    }
  }
  size_t total = 0;
  for (const Frame& frame : sent) total += FrameBytes(frame);
  CHECK(queue.bytes() == total);
  const std::string bytes = Join(queue.TakeBatch());
  CHECK(queue.empty());
  CHECK(queue.bytes() == 0);
  for (const size_t step : {size_t{7}, size_t{48}, size_t{8192}, bytes.size()}) {
    const auto received = DecodeBatch(Cut(bytes, step));
    REQUIRE(received.ok());
    REQUIRE(received->size() == sent.size());
    bool same = true;
    for (size_t i = 0; i < sent.size(); ++i) {
      const Frame& frame = (*received)[i];
      same = same && frame.call_id == i && frame.method == 7 &&
             frame.message.header == sent[i].message.header &&
             Join(frame.message.payload) == Join(sent[i].message.payload);
    }
    CHECK(same);
  }
}

TEST_CASE("payloads are shared with the batch, not copied") {
  const Buffer payload = Buffer::FromString(std::string(100'000, 'p'));
  FrameQueue queue;
  queue.Push(Request(1, "h", {payload}));
  const BufferList batch = queue.TakeBatch();
  REQUIRE(batch.size() == 2);
  CHECK(batch[1].data() == payload.data());
  const auto frames = DecodeBatch(batch);
  REQUIRE(frames.ok());
  CHECK(frames->at(0).message.payload.at(0).data() == payload.data());
}

TEST_CASE("batches stay within their bounds") {
  FrameQueue queue;
  for (size_t i = 0; i < kMaxBatchFrames + 1; ++i) queue.Push(Request(i, ""));
  CHECK(DecodeBatch(queue.TakeBatch())->size() == kMaxBatchFrames);
  CHECK(DecodeBatch(queue.TakeBatch())->size() == 1);
  const Buffer large = Buffer::FromString(std::string(kBatchBytes - 1000, 'x'));
  for (uint64_t i = 0; i < 4; ++i) queue.Push(Request(i, "", {large}));
  CHECK(DecodeBatch(queue.TakeBatch())->size() == 2);
  queue.Clear();
  CHECK(queue.empty());
}

TEST_CASE("hostile batches are refused") {
  const std::string good = EncodeOne(Request(1, "header", {Buffer::Copy("payload")}));
  REQUIRE_FALSE(Rejects(good));
  for (size_t length = 1; length < good.size(); ++length) CHECK(Rejects(good.substr(0, length)));
  CHECK(Rejects(good + "x"));
  const auto rejects = [](const pb::Frame& frame) {
    pb::Batch batch;
    *batch.add_frames() = frame;
    return Rejects(batch.SerializeAsString());
  };
  pb::Frame frame;
  CHECK(rejects(frame));  // without a kind
  frame.set_kind(static_cast<pb::Frame::Kind>(4));
  CHECK(rejects(frame));
  frame.set_kind(pb::Frame::REQUEST);
  CHECK_FALSE(rejects(frame));
  frame.set_status(1);
  CHECK(rejects(frame));
  frame.set_kind(pb::Frame::REPLY);
  CHECK_FALSE(rejects(frame));
  frame.set_status(17);
  CHECK(rejects(frame));
  // Lengths that are longer than their frame, than the batch, and than 64 bits.
  CHECK(Rejects(std::string("\x0a\x04\x08\x01\x2a\x05hello", 11)));
  CHECK(Rejects(std::string("\x0a\x0c\x08\x01\x2a\xff\xff\xff\xff\xff\xff\xff\xff\x7f", 14)));
  CHECK(Rejects("\x0a" + std::string(11, '\xff')));
  CHECK(Rejects("\x12\x01x"));  // another field of the batch
  CHECK(DecodeBatch({})->empty());
}

TEST_CASE("too many frames in a batch are refused") {
  const std::string one = EncodeOne(Request(1, ""));
  std::string many;
  for (size_t i = 0; i <= kMaxBatchFrames; ++i) many += one;
  CHECK(Rejects(many));
  many.resize(many.size() - one.size());
  CHECK_FALSE(Rejects(many));
}

TEST_CASE("random bytes never crash the decoder") {
  SeededRandom random(42);
  const std::string good = EncodeOne(Request(1, "header", {Buffer::Copy("payload")}));
  int decoded = 0;
  for (int round = 0; round < 20'000; ++round) {
    std::string bytes = good + good;
    for (uint64_t flips = random.Next64() % 4 + 1; flips > 0; --flips) {
      bytes[random.Next64() % bytes.size()] = static_cast<char>(random.Next64());
    }
    decoded += DecodeBatch(Cut(bytes, 1 + random.Next64() % 40)).ok();
  }
  CHECK(decoded > 0);
}

}  // namespace openefs::calls
