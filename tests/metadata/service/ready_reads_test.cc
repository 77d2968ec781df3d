#include "metadata/service/ready_reads.h"

#include <catch2/catch.hpp>
#include <string>

namespace openefs::metadata {

TEST_CASE("a read that needs the disk runs once, and file systems take turns at the workers") {
  const size_t flood = GENERATE(2 * kReadsPerJob, 2 * kReadsAtOnce);
  WorkerPool workers(0, 100);
  size_t tries = 0;
  const auto reads =
      std::make_shared<ReadyReads>(&workers, [&](const pb::SegmentRequest&, pb::SegmentResponse*) {
        ++tries;
        Fiber::WillBlock();
      });
  std::string order;
  const auto add = [&](char file_system) {
    auto request = std::make_unique<pb::SegmentRequest>();
    request->mutable_registers()->mutable_current()->set_fs_id(file_system);
    reads->Add(std::move(request), [&order, file_system](auto) { order += file_system; });
  };
  {
    const Turn turn;
    for (size_t i = 0; i < flood; ++i) add('f');
    add('q');
  }
  while (workers.RunOne()) continue;
  CHECK(order.size() == flood + 1);
  CHECK(tries == flood + 1);
  CHECK(order.find('q') == kReadsPerJob);
}

TEST_CASE("a turn that ends after its reads were drained serves none") {
  WorkerPool workers(0, 100);
  int served = 0;
  const auto reads = std::make_shared<ReadyReads>(&workers, [&](const auto&, auto*) { ++served; });
  {
    const Turn turn;
    reads->Add(std::make_shared<pb::SegmentRequest>(), [](auto) {});
    reads->Drain();
  }
  CHECK(served == 0);
  CHECK(workers.RunOne());
  CHECK(served == 1);
}

TEST_CASE("reads that wait for the disk leave stacks to others, and are refused without a worker") {
  WorkerPool workers(0, 4 * Fiber::kMaxStacks);
  const auto reads =
      std::make_shared<ReadyReads>(&workers, [](const auto&, auto*) { Fiber::WillBlock(); });
  const auto request = std::make_shared<pb::SegmentRequest>();
  size_t answered = 0;
  for (size_t i = 0; i < Fiber::kMaxStacks; ++i) {
    reads->Begin(request, [&](auto answer) { answered += answer.ok(); });
  }
  CHECK(Fiber([] {}).Start());
  while (workers.RunOne()) continue;
  CHECK(answered == Fiber::kMaxStacks);
  workers.Stop();
  absl::Status refused;
  reads->Begin(request, [&](auto answer) { refused = answer.status(); });
  CHECK(absl::IsUnavailable(refused));
}

}  // namespace openefs::metadata
