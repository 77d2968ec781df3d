#include "metadata/service/ready_reads.h"

#include <catch2/catch.hpp>
#include <string>

namespace openefs::metadata {

TEST_CASE("a read is tried from memory once, and file systems take turns at the workers") {
  const size_t flood = GENERATE(2 * kReadsPerJob, 2 * kReadsAtOnce);
  WorkerPool workers(0, 100);
  size_t tries = 0;
  const auto reads = std::make_shared<ReadyReads>(
      &workers, [&](const pb::SegmentRequest&) { return ++tries, nullptr; },
      [](const pb::SegmentRequest&) { return std::make_unique<pb::SegmentResponse>(); });
  std::string order;
  const auto add = [&](char file_system) {
    auto request = std::make_unique<pb::SegmentRequest>();
    request->mutable_registers()->mutable_current()->set_fs_id(file_system);
    reads->Add({std::move(request), [&order, file_system](auto) { order += file_system; }});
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

}  // namespace openefs::metadata
