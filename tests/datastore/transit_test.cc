// Fragments on their way between a client and a data node: their checksums, and their decryption.
#include <catch2/catch.hpp>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "common/calls/channel.h"
#include "common/crc32c.h"
#include "common/crypto/stream_cipher.h"
#include "common/random.h"
#include "datastore/client/blob_cipher.h"
#include "datastore/client/data_node_client.h"
#include "datastore/codes/stripe.h"
#include "tests/datastore/node_driver.h"

namespace openefs::datastore {
namespace {

// Changes one bit of each payload, in requests and in replies.
class FlippingChannel final : public calls::Channel {
 public:
  FlippingChannel(std::shared_ptr<calls::Channel> real, size_t at)
      : real_(std::move(real)), at_(at) {}

  void Call(calls::Method method, calls::Message request, int64_t timeout_ms,
            calls::ReplyCallback done) override {
    Flip(at_, &request.payload);
    real_->Call(method, std::move(request), timeout_ms,
                [at = at_, done = std::move(done)](absl::StatusOr<calls::Message> reply) mutable {
                  if (reply.ok()) Flip(at, &reply->payload);
                  done(std::move(reply));
                });
  }
  void Send(calls::Method method, calls::Message request) override {
    real_->Send(method, std::move(request));
  }
  bool IsUp() const override { return real_->IsUp(); }

 private:
  static void Flip(size_t at, BufferList* payload) {
    if (payload->empty()) return;
    std::string bytes = JoinPieces(*payload);
    bytes.at(at) ^= 1;
    *payload = {Buffer::FromString(std::move(bytes))};
  }

  const std::shared_ptr<calls::Channel> real_;
  const size_t at_;
};

}  // namespace

TEST_CASE("transit: checksums that are joined from those of blocks equal those of the bytes") {
  SeededRandom random(1);
  const auto near_a_block = [&](uint32_t most) {
    const uint64_t off = random.Next64() % 2 == 0 ? random.Next64() % 3 : random.Next64() % 9'999;
    return static_cast<uint32_t>((random.Next64() % 6 * kBlockBytes + off) % (most + 1));
  };
  for (uint64_t i = 0; i < 300; ++i) {
    const uint32_t length = near_a_block(6 * kBlockBytes);
    const uint32_t offset = near_a_block(length);
    const uint32_t count = near_a_block(length - offset);
    CAPTURE(length, offset, count);
    const Buffer bytes = Buffer::FromString(TestBytes(length, i));
    const BlockCrcs crcs = CrcsOf({bytes});
    const Buffer range = bytes.Slice(offset, count);
    REQUIRE(CrcOfFragment(crcs, length) == Crc32c(bytes.view()));
    REQUIRE(CrcOfRange(crcs, offset, range.view()) == Crc32c(range.view()));
  }
}

TEST_CASE("transit: a bit that flips on the way is neither stored nor returned") {
  constexpr uint32_t kLength = 3 * kBlockBytes + 100;
  const size_t at = GENERATE(size_t{0}, size_t{kBlockBytes} + 5, size_t{kLength} - 1);
  const TestDirectory directory;
  const auto node = OpenNode(NodeOptions(directory.path()));
  const std::unique_ptr<calls::Server> server = calls::MakeServer();
  ServeDataNode(node.get(), server.get());
  REQUIRE(server->Start("127.0.0.1:0").ok());
  const auto channel = calls::MakeChannel("127.0.0.1:" + std::to_string(server->port()));
  const auto client =
      MakeRemoteDataNodeClient(std::make_shared<FlippingChannel>(channel, at), node->store_id());
  const absl::Status corrupted = absl::UnavailableError("fragment corrupted in transit");
  const std::string bytes = TestBytes(kLength, 1);

  Awaited<absl::Status> put;
  client->Put(Fragment(1), {Buffer::Copy(bytes)}, {}, put.Callback());
  CHECK(put.Get().message() == corrupted.message());
  CHECK(absl::IsNotFound(Get(*node, Fragment(1), 0, 1).status()));

  REQUIRE(Put(*node, Fragment(2), bytes).ok());
  Awaited<absl::StatusOr<Buffer>> got;
  client->Get(Fragment(2), 0, kLength, {}, got.Callback());
  CHECK(got.Get().status() == corrupted);
}

TEST_CASE("transit: a key is applied in place only to bytes that nobody else has") {
  const std::string key(StreamCipher::kKeyBytes, 'k');
  const BlobId id = Fragment(1).blob;
  const std::string clear = TestBytes(1'000, 1);
  const Buffer shared = Joined({Buffer::Copy(clear)});

  BufferList encrypted = ApplyKey(key, id, 0, {shared.Slice(0, 300), shared.Slice(300, 700)});
  CHECK(shared.view() == clear);
  CHECK(JoinPieces(encrypted) != clear);

  const void* const address = encrypted.back().data();
  const BufferList decrypted = ApplyKey(key, id, 0, std::move(encrypted));
  CHECK(JoinPieces(decrypted) == clear);
  CHECK(static_cast<const void*>(decrypted.back().data()) == address);
}

}  // namespace openefs::datastore
