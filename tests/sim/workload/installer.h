// A slot that writes a file under most names of a domain, before readers come.
#pragma once

#include <cstdint>

#include "tests/sim/workload/worker.h"

namespace openefs::sim {

class Installer final : public Worker {
 public:
  using Worker::Worker;

  void Install() {
    FinishAfter(static_cast<int>(kStepsPerFile * (2 * env().options.names - 1)));
    Start();
  }

 private:
  static constexpr int64_t kStepsPerFile = 3;

  int64_t think_us() const override { return 1; }
  Op Choose() override {
    constexpr OpKind kSteps[kStepsPerFile] = {OpKind::kOpen, OpKind::kWrite, OpKind::kClose};
    const auto file = static_cast<uint32_t>(step_ / kStepsPerFile);
    Op op = AnyNames();
    op.kind = kSteps[step_++ % kStepsPerFile];
    op.dir = file % 2;
    op.name = file / 2;
    op.value = NextValue();
    op.inode = held().file.inode();
    op.keeps_handle = true;
    return op;
  }

  int64_t step_ = 0;
};

}  // namespace openefs::sim
