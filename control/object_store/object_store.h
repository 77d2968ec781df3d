// Storage outside the cluster: a flat set of named objects.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace openefs::control {

inline constexpr size_t kMaxObjectBytes = size_t{64} << 20;

// Names consist of letters, digits and hyphens, separated by slashes. Calls block; any thread.
// Calls from several threads run in parallel, over connections that are kept for later calls.
//   UNAVAILABLE         The store is unreachable or not mounted. A write may have taken effect.
//   RESOURCE_EXHAUSTED  The store is full.
//   PERMISSION_DENIED   The store refuses this caller.
//   CANCELLED           The process is stopping.
class ObjectStore {
 public:
  using Visitor = absl::FunctionRef<absl::Status(const std::string& name)>;
  using SizeVisitor = absl::FunctionRef<absl::Status(const std::string& name, uint64_t bytes)>;

  virtual ~ObjectStore() = default;

  // Creates or replaces an object, atomically and durably.
  virtual absl::Status Put(const std::string& name, std::string bytes) = 0;

  // Like Put, but fails with ALREADY_EXISTS if the object exists with other contents. Equal
  // contents are a success, so a call may be repeated; writers that compete must write different
  // bytes. Exactly one of them succeeds, unless the server lacks conditional writes and the calls
  // overlap. Meant for small objects: it may read the object before and after writing it.
  virtual absl::Status Create(const std::string& name, const std::string& bytes) = 0;

  // Returns fewer than `length` bytes only if the object ends earlier. `length` is 1 to
  // kMaxObjectBytes. NOT_FOUND: the store works and has no such object.
  virtual absl::StatusOr<std::string> Get(const std::string& name, uint64_t offset,
                                          size_t length) = 0;

  // Visits all objects below `prefix`, which ends with a slash, in any order.
  virtual absl::Status ListWithSizes(const std::string& prefix, SizeVisitor visit) = 0;
  absl::Status List(const std::string& prefix, Visitor visit) {
    return ListWithSizes(prefix, [&](const std::string& name, uint64_t) { return visit(name); });
  }

  // The first `limit` objects below `prefix` whose names sort behind `after`, with their sizes.
  // Fewer are the last ones.
  using Page = std::map<std::string, uint64_t>;
  virtual absl::StatusOr<Page> ListAfter(const std::string& prefix, const std::string& after,
                                         size_t limit) {
    Page page;
    const absl::Status listed = ListWithSizes(prefix, [&](const std::string& name, uint64_t bytes) {
      if (name > after) page[name] = bytes;
      if (page.size() > limit) page.erase(std::prev(page.end()));
      return absl::OkStatus();
    });
    if (!listed.ok()) return listed;
    return page;
  }

  // The store's own rule that deletes the objects below `prefix` or makes them unreadable, for
  // people. Empty: there is none.
  virtual absl::StatusOr<std::string> DescribeExpiry(const std::string& /*prefix*/) { return ""; }

  // Deleting a missing object succeeds.
  virtual absl::Status Delete(const std::string& name) = 0;

  // Frees what crashed writers left behind.
  virtual absl::Status RemoveAbandonedUploads() { return absl::OkStatus(); }

 protected:
  // ALREADY_EXISTS: the object has other contents. NOT_FOUND: it does not exist.
  absl::Status CheckContents(const std::string& name, const std::string& bytes) {
    const auto stored = Get(name, 0, std::min(bytes.size() + 1, kMaxObjectBytes));
    if (!stored.ok() || *stored == bytes) return stored.status();
    return absl::AlreadyExistsError(name + " already exists in the backup store");
  }

  // The result of a Create whose write has ended.
  absl::Status ConfirmCreation(const std::string& name, const std::string& bytes) {
    const absl::Status status = CheckContents(name, bytes);
    return absl::IsNotFound(status) ? absl::UnavailableError(name + " was deleted meanwhile")
                                    : status;
  }
};

}  // namespace openefs::control
