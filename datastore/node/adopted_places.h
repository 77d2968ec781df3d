// Since when a data node has places of placement groups. A place may come back to a node that it
// has left; a request to delete what the node had then may come later still, and must not touch
// what it has now (docs/internals/data.md).
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/mutex.h"
#include "proto/datastore.pb.h"

namespace openefs::datastore {

// Kept in one small file that is written anew each time. Any thread.
class AdoptedPlaces {
 public:
  // `path` need not exist yet. FAILED_PRECONDITION: the file and its spare are damaged.
  static absl::StatusOr<std::unique_ptr<AdoptedPlaces>> Open(std::string path);

  // Durable when it returns. An adoption that is older than the known one changes nothing.
  absl::Status Adopt(const pb::AdoptPlacesRequest& request);

  // Whether what left with `membership` may be deleted.
  bool MayDelete(uint32_t placement_group, uint64_t membership) const;

 private:
  explicit AdoptedPlaces(std::string path) : path_(std::move(path)) {}

  const std::string path_;
  Mutex writing_;  // before mu_: one writer at a time
  mutable Mutex mu_;
  std::map<uint32_t, uint64_t> memberships_ ABSL_GUARDED_BY(mu_);  // by placement group
};

}  // namespace openefs::datastore
