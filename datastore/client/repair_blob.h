// Making fragments of a blob durable again where they are missing.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "datastore/client/fetch_fragments.h"

namespace openefs::datastore {

// In three steps: ask which of the fragments in question are really missing, get their bytes from k
// others, put them. A place that moves has two nodes, and its fragment goes from one to the other.
class RepairBlob final : public Operation {
 public:
  using Done = absl::AnyInvocable<void(absl::StatusOr<uint32_t>)>;

  RepairBlob(std::shared_ptr<ClientContext> context, const CodeSpec& spec, BlobId id,
             uint32_t blob_length, uint32_t mask, Done done);

  void Start();
  // Each step ends by itself. When the client goes, so do the connections to nodes that hang.
  void Wake() override;

 private:
  // A fragment on one of the nodes that should have it.
  struct Copy {
    uint32_t fragment = 0;
    std::shared_ptr<DataNodeClient> client;
    bool no_room = false;  // on its node
    enum { kUnknown, kThere, kMissing } state = kUnknown;
  };

  void FindCopies();
  // Copies that can be made good now.
  std::vector<size_t> Mendable() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool MissingEverywhere(uint32_t fragment) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Of the fragments in question, those that all their nodes have.
  uint32_t Durable() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  void OnProbe(size_t copy, absl::StatusOr<Buffer> bytes);
  void Fetch();
  void OnFetched(absl::StatusOr<FetchFragments::Fragments> fragments);
  void Put(FetchFragments::Fragments fragments, const Requester& requester);
  void OnPut(size_t copy, const absl::Status& status);
  void Finish(const absl::StatusOr<uint32_t>& result);

  // Constant.
  const std::shared_ptr<ClientContext> context_;
  const BlobId id_;
  const Stripe stripe_;
  const uint32_t mask_;

  Mutex mu_;
  std::vector<Copy> copies_ ABSL_GUARDED_BY(mu_);
  // Fragments of which a node that is down may have a copy.
  uint32_t unasked_ ABSL_GUARDED_BY(mu_) = 0;
  FetchFragments::Fragments found_ ABSL_GUARDED_BY(mu_);  // by one node, for the other one
  size_t waiting_ ABSL_GUARDED_BY(mu_) = 0;               // answers, in the step under way
  Done done_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::datastore
