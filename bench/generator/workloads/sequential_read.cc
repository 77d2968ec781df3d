// sequential-read: the whole file from its beginning to its end, again and again; of a shared one
// every actor begins with another part. first-read: the same once, so that no cache has served it
// before. It ends when the first actor is through.
#include "bench/generator/io_workload.h"
#include "bench/generator/workloads/workloads.h"

namespace openefs::bench {
namespace {

template <bool kOnce>
class SequentialReadActor final : public IoActor {
 public:
  static constexpr const char* kKind = "read";
  using IoActor::IoActor;

  Task<absl::Status> SetUp() override {
    chunk_ = part_begin() / io_bytes();
    const absl::Status status = co_await IoActor::SetUp();
    if (!status.ok()) co_return status;
    co_return co_await FillPart();
  }

  Task<StepResult> Step() override {
    if (kOnce && steps_++ == part_chunks()) return End();
    const uint64_t chunk = chunk_;
    chunk_ = (chunk_ + 1) % chunks();
    return ReadAt(chunk * io_bytes());
  }

 private:
  static Task<StepResult> End() { co_return StepResult{Exhausted()}; }

  uint64_t chunk_ = 0;
  uint64_t steps_ = 0;
};

}  // namespace

std::unique_ptr<Workload> MakeSequentialRead(const WorkloadOptions& options) {
  return std::make_unique<IoWorkload<SequentialReadActor<false>>>(options);
}

std::unique_ptr<Workload> MakeFirstRead(const WorkloadOptions& options) {
  return std::make_unique<IoWorkload<SequentialReadActor<true>>>(options);
}

}  // namespace openefs::bench
