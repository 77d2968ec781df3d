// Storage outside the cluster: a flat set of named objects.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace openefs::control {

inline constexpr size_t kMaxObjectBytes = size_t{64} << 20;

// Names consist of letters, digits and hyphens, separated by slashes. Calls block; any thread.
//   UNAVAILABLE         The store is unreachable or not mounted. A write may have taken effect.
//   RESOURCE_EXHAUSTED  The store is full.
//   PERMISSION_DENIED   The store refuses this caller.
//   CANCELLED           The process is stopping.
class ObjectStore {
 public:
  using Visitor = absl::FunctionRef<absl::Status(const std::string& name)>;

  virtual ~ObjectStore() = default;

  // Creates or replaces an object, atomically and durably.
  virtual absl::Status Put(const std::string& name, std::string bytes) = 0;

  // Returns fewer than `length` bytes only if the object ends earlier. `length` is 1 to
  // kMaxObjectBytes. NOT_FOUND: the store works and has no such object.
  virtual absl::StatusOr<std::string> Get(const std::string& name, uint64_t offset,
                                          size_t length) = 0;

  // Visits all objects below `prefix`, which ends with a slash, in any order.
  virtual absl::Status List(const std::string& prefix, Visitor visit) = 0;

  // Deleting a missing object succeeds.
  virtual absl::Status Delete(const std::string& name) = 0;

  // Frees what crashed writers left behind.
  virtual absl::Status RemoveAbandonedUploads() { return absl::OkStatus(); }
};

}  // namespace openefs::control
