#include "control/web/object_store/s3_store.h"

#include <utility>

#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/web/http/xml_fields.h"
#include "control/web/object_store/s3_lifecycle.h"
#include "control/web/object_store/s3_listing.h"

namespace openefs::control {
namespace {

S3Request PutObjectRequest(const std::string& name, std::string bytes) {
  return {"PUT", name, "", {{"content-type", "application/octet-stream"}}, std::move(bytes)};
}

class S3Store final : public ObjectStore {
 public:
  S3Store(std::unique_ptr<S3Client> client, std::string storage_class)
      : client_(std::move(client)),
        prefix_(client_->address().prefix),
        storage_class_(std::move(storage_class)) {}

  absl::Status Put(const std::string& name, std::string bytes) override {
    S3Request request = PutObjectRequest(name, std::move(bytes));
    if (!storage_class_.empty())
      request.headers.emplace_back("x-amz-storage-class", storage_class_);
    return client_->Send(std::move(request)).status();
  }

  // The two reads stand in for the condition on a server that ignores or refuses it. The second
  // also recognizes this call's own write after a lost response.
  absl::Status Create(const std::string& name, const std::string& bytes) override {
    absl::Status status = CheckContents(name, bytes);
    if (!absl::IsNotFound(status)) return status;
    S3Request request = PutObjectRequest(name, bytes);
    request.headers.emplace_back("if-none-match", "*");
    status = client_->Send(std::move(request)).status();
    if (absl::IsUnimplemented(status)) status = Put(name, bytes);
    return status.ok() || absl::IsAlreadyExists(status) ? ConfirmCreation(name, bytes) : status;
  }

  absl::StatusOr<std::string> Get(const std::string& name, uint64_t offset,
                                  size_t length) override {
    return client_->GetRange(name, "", offset, length);
  }

  absl::Status ListWithSizes(const std::string& prefix, SizeVisitor visit) override {
    return ListPages(prefix, "", visit, [] { return false; });
  }

  absl::StatusOr<Page> ListAfter(const std::string& prefix, const std::string& after,
                                 size_t limit) override {
    Page page;
    std::string last = after;
    const auto add = [&](const std::string& name, ListedObject object) {
      if (name <= std::exchange(last, name))
        return absl::FailedPreconditionError("the server does not list objects in their order");
      if (page.size() < limit) page[name] = object;
      return absl::OkStatus();
    };
    OPENEFS_RETURN_IF_ERROR(ListPages(prefix, after, add, [&] { return page.size() == limit; }));
    return page;
  }

  absl::StatusOr<Page> ListTogether(const std::string& prefix, const std::string& after,
                                    const std::string& marks) override {
    return ListS3Together(*client_, prefix, after, marks);
  }

  absl::StatusOr<std::string> DescribeExpiry(const std::string& prefix) override {
    OPENEFS_ASSIGN_OR_RETURN(const std::string rules, ReadLifecycleRules());
    OPENEFS_ASSIGN_OR_RETURN(const std::string rule, FindExpiryRule(rules, prefix_ + prefix));
    if (!rule.empty()) return rule;
    // Only Amazon has these, and other servers refuse the request in many ways.
    const auto tiers = client_->Send({"GET", "", "intelligent-tiering="});
    return tiers.ok() ? FindArchiveTier(tiers->body, prefix_ + prefix) : "";
  }

  absl::StatusOr<bool> KeepsDeletedObjects(const std::string& prefix) override {
    OPENEFS_ASSIGN_OR_RETURN(const HttpResponse state, client_->Send({"GET", "", "versioning="}));
    if (XmlFields(state.body).First("/VersioningConfiguration/Status") != "Enabled") return false;
    return !ExpiresOldVersions(ReadLifecycleRules().value_or(""), prefix_ + prefix);
  }

  uint64_t WindowBytes(Direction direction) override { return client_->WindowBytes(direction); }

  // Names no version, so a versioned bucket keeps the data and Object Lock permits the request.
  absl::Status Delete(const std::string& name) override {
    const absl::Status status = client_->Send({"DELETE", name}).status();
    return absl::IsNotFound(status) ? absl::OkStatus() : status;
  }

 private:
  absl::Status ListPages(const std::string& prefix, const std::string& after, SizeVisitor visit,
                         absl::FunctionRef<bool()> has_enough) {
    std::string token;
    for (int pages = 0; pages < kMaxS3ListPages; ++pages) {
      OPENEFS_ASSIGN_OR_RETURN(const S3ListPage page,
                               ReadS3ListPage(*client_, {prefix, after}, token));
      for (const auto& [name, object] : page.objects) OPENEFS_RETURN_IF_ERROR(visit(name, object));
      token = page.next;
      if (token.empty() || has_enough()) return absl::OkStatus();
    }
    return client_->MalformedListing();
  }

  absl::StatusOr<std::string> ReadLifecycleRules() {
    absl::StatusOr<HttpResponse> rules = client_->Send({"GET", "", "lifecycle="});
    if (absl::IsNotFound(rules.status())) return "<LifecycleConfiguration/>";
    if (!rules.ok()) return rules.status();
    return std::move(rules->body);
  }

  const std::unique_ptr<S3Client> client_;
  const std::string prefix_;
  const std::string storage_class_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<ObjectStore>> MakeS3Store(S3Options options,
                                                         std::shared_ptr<StopSignal> signal) {
  std::string storage_class = options.storage_class;
  OPENEFS_ASSIGN_OR_RETURN(auto client, S3Client::Make(std::move(options), std::move(signal)));
  return std::make_unique<S3Store>(std::move(client), std::move(storage_class));
}

}  // namespace openefs::control
