// rename: every actor gives a file of its own another name, again and again.
// rename-across: it moves the file to and fro between two directories.
#include "bench/generator/fresh_workload.h"
#include "bench/generator/workloads/workloads.h"

namespace openefs::bench {
namespace {

class RenameActor : public FreshActor {
 public:
  static constexpr const char* kKind = "rename";
  using FreshActor::FreshActor;

  Task<absl::Status> SetUp() override {
    const absl::Status status = co_await FreshActor::SetUp();
    if (!status.ok()) co_return status;
    name_ = NewName();
    from_ = to_ = directory();
    absl::StatusOr<OpenFile> file =
        co_await client().Open(directory(), name_, owner(), {.create = true, .guarded = true});
    if (!file.ok()) co_return file.status();
    co_return co_await client().Close(*std::move(file));
  }

  Task<StepResult> Step() override {
    std::string next = NewName();
    const absl::Status status = co_await client().Rename(from_, name_, to_, next);
    if (status.ok()) {
      name_ = std::move(next);
      std::swap(from_, to_);
    }
    co_return StepResult{status};
  }

 protected:
  FileHandle to_;

 private:
  FileHandle from_;
  std::string name_;
};

class RenameAcrossActor final : public RenameActor {
 public:
  using RenameActor::RenameActor;

  Task<absl::Status> SetUp() override {
    const absl::Status status = co_await RenameActor::SetUp();
    if (!status.ok()) co_return status;
    absl::StatusOr<FileHandle> other =
        co_await client().MakeDirectory(context().root, absl::StrCat("other", context().index));
    if (other.ok()) to_ = *other;
    co_return other.status();
  }
};

}  // namespace

std::unique_ptr<Workload> MakeRename(const WorkloadOptions& options) {
  return std::make_unique<FreshWorkload<RenameActor>>(options);
}

std::unique_ptr<Workload> MakeRenameAcross(const WorkloadOptions& options) {
  return std::make_unique<FreshWorkload<RenameAcrossActor>>(options);
}

}  // namespace openefs::bench
