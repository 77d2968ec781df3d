#include "control/core/store_marks/marked_store.h"

#include <string>
#include <utility>

#include "common/return_if_error.h"

namespace openefs::control {
namespace {

// The right store may return between a read and the check that follows it.
constexpr int kReadsBeforeMissing = 2;

class MarkedStore final : public ObjectStore {
 public:
  MarkedStore(std::unique_ptr<ObjectStore> store, metadata::RecordStore records, MarksLayout layout)
      : store_(std::move(store)), marks_(store_.get(), std::move(records), std::move(layout)) {}

  absl::Status Put(const std::string& name, std::string bytes) override {
    return store_->Put(name, std::move(bytes));
  }
  absl::Status Create(const std::string& name, const std::string& bytes) override {
    return store_->Create(name, bytes);
  }
  absl::Status Delete(const std::string& name) override { return store_->Delete(name); }
  uint64_t WindowBytes(Direction direction) override { return store_->WindowBytes(direction); }
  absl::Status RemoveAbandonedUploads() override { return store_->RemoveAbandonedUploads(); }
  absl::StatusOr<std::string> DescribeExpiry(const std::string& prefix) override {
    return store_->DescribeExpiry(prefix);
  }

  absl::StatusOr<std::string> Get(const std::string& name, uint64_t offset,
                                  size_t length) override {
    absl::StatusOr<std::string> bytes;
    for (int read = 0; read < kReadsBeforeMissing; ++read) {
      bytes = store_->Get(name, offset, length);
      if (!absl::IsNotFound(bytes.status())) break;
      OPENEFS_RETURN_IF_ERROR(marks_.Check(name));
    }
    return bytes;
  }

  absl::Status ListWithSizes(const std::string& prefix, SizeVisitor visit) override {
    OPENEFS_RETURN_IF_ERROR(marks_.Check(prefix));
    OPENEFS_RETURN_IF_ERROR(store_->ListWithSizes(prefix, visit));
    return marks_.Check(prefix);
  }

  absl::StatusOr<Page> ListProven(const std::string& prefix, const std::string& after,
                                  Proof proof) override {
    return marks_.List(prefix, after, proof);
  }
  absl::Status CheckMarks() override { return marks_.CheckAllPlaces(); }

 private:
  const std::unique_ptr<ObjectStore> store_;
  StoreMarks marks_;
};

}  // namespace

std::unique_ptr<ObjectStore> MakeMarkedStore(std::unique_ptr<ObjectStore> store,
                                             metadata::RecordStore records, MarksLayout layout) {
  return std::make_unique<MarkedStore>(std::move(store), std::move(records), std::move(layout));
}

}  // namespace openefs::control
