#include "control/file_systems/bucket/metered_store.h"

#include <string>
#include <utility>
#include <vector>

#include "common/metrics/metrics.h"

namespace openefs::control {
namespace {

constexpr uint64_t kObjectsPerList = 1'000;

void Export(const pb::BucketRequests& requests) {
  const auto of_kind = [](const char* kind) -> metrics::Counter& {
    return metrics::GetCounter("openefs_bucket_requests_total",
                               "Requests of this process to the bucket", {{"kind", kind}});
  };
  static metrics::Counter& gets = of_kind("get");
  static metrics::Counter& puts = of_kind("put");
  static metrics::Counter& lists = of_kind("list");
  static metrics::Counter& deletes = of_kind("delete");
  static metrics::Counter& downloaded = metrics::GetCounter(
      "openefs_bucket_downloaded_bytes_total", "Bytes that this process has read from the bucket");
  static metrics::Counter& uploaded = metrics::GetCounter(
      "openefs_bucket_uploaded_bytes_total", "Bytes that this process has written to the bucket");
  gets.Add(requests.gets());
  puts.Add(requests.puts());
  lists.Add(requests.lists());
  deletes.Add(requests.deletes());
  downloaded.Add(requests.downloaded_bytes());
  uploaded.Add(requests.uploaded_bytes());
}

class MeteredStore final : public ObjectStore {
 public:
  MeteredStore(std::unique_ptr<ObjectStore> store, std::shared_ptr<RequestMeter> meter)
      : store_(std::move(store)), meter_(std::move(meter)) {}

  absl::Status Put(const std::string& name, std::string bytes) override {
    const size_t size = bytes.size();
    return CountPut(store_->Put(name, std::move(bytes)), size);
  }

  absl::Status Create(const std::string& name, const std::string& bytes) override {
    return CountPut(store_->Create(name, bytes), bytes.size());
  }

  absl::StatusOr<std::string> Get(const std::string& name, uint64_t offset,
                                  size_t length) override {
    absl::StatusOr<std::string> bytes = store_->Get(name, offset, length);
    pb::BucketRequests get;
    get.set_gets(1);
    get.set_downloaded_bytes(bytes.ok() ? bytes->size() : 0);
    meter_->Count(get);
    return bytes;
  }

  absl::Status ListWithSizes(const std::string& prefix, SizeVisitor visit) override {
    size_t objects = 0;
    absl::Status listed = store_->ListWithSizes(prefix, [&](const auto& name, ListedObject each) {
      ++objects;
      return visit(name, each);
    });
    CountLists(objects);
    return listed;
  }

  absl::StatusOr<Page> ListAfter(const std::string& prefix, const std::string& after,
                                 size_t limit) override {
    absl::StatusOr<Page> page = store_->ListAfter(prefix, after, limit);
    CountLists(page.ok() ? page->size() : 0);
    return page;
  }

  absl::StatusOr<Page> ListTogether(const std::string& prefix, const std::string& after,
                                    const std::string& marks) override {
    absl::StatusOr<Page> page = store_->ListTogether(prefix, after, marks);
    CountLists(page.ok() ? page->size() : 0);
    return page;
  }

  absl::Status Delete(const std::string& name) override {
    pb::BucketRequests deletion;
    deletion.set_deletes(1);
    meter_->Count(deletion);
    return store_->Delete(name);
  }

  absl::StatusOr<std::string> DescribeExpiry(const std::string& prefix) override {
    return store_->DescribeExpiry(prefix);
  }

  absl::StatusOr<bool> KeepsDeletedObjects(const std::string& prefix) override {
    return store_->KeepsDeletedObjects(prefix);
  }

  uint64_t WindowBytes(Direction direction) override { return store_->WindowBytes(direction); }

 private:
  absl::Status CountPut(absl::Status status, size_t bytes) {
    pb::BucketRequests put;
    put.set_puts(1);
    put.set_uploaded_bytes(status.ok() ? bytes : 0);
    meter_->Count(put);
    return status;
  }

  void CountLists(size_t objects) {
    pb::BucketRequests lists;
    lists.set_lists(std::max<uint64_t>((objects + kObjectsPerList - 1) / kObjectsPerList, 1));
    meter_->Count(lists);
  }

  const std::unique_ptr<ObjectStore> store_;
  const std::shared_ptr<RequestMeter> meter_;
};

}  // namespace

void AddRequests(const pb::BucketRequests& more, pb::BucketRequests* total) {
  total->set_gets(total->gets() + more.gets());
  total->set_puts(total->puts() + more.puts());
  total->set_lists(total->lists() + more.lists());
  total->set_deletes(total->deletes() + more.deletes());
  total->set_downloaded_bytes(total->downloaded_bytes() + more.downloaded_bytes());
  total->set_uploaded_bytes(total->uploaded_bytes() + more.uploaded_bytes());
}

void RequestMeter::Count(const pb::BucketRequests& requests) {
  Export(requests);
  PutBack(requests);
}

bool RequestMeter::IsEmpty() const {
  MutexLock lock(mu_);
  return unreported_.ByteSizeLong() == 0;
}

pb::BucketRequests RequestMeter::Take() {
  MutexLock lock(mu_);
  return std::exchange(unreported_, {});
}

void RequestMeter::PutBack(const pb::BucketRequests& requests) {
  MutexLock lock(mu_);
  AddRequests(requests, &unreported_);
}

std::unique_ptr<ObjectStore> MakeMeteredStore(std::unique_ptr<ObjectStore> store,
                                              std::shared_ptr<RequestMeter> meter) {
  return std::make_unique<MeteredStore>(std::move(store), std::move(meter));
}

}  // namespace openefs::control
