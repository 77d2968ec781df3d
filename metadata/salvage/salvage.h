// Makes a usable store of the readable rows of a damaged one, for a group that has no intact copy.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "metadata/kv/rocks_kv.h"
#include "metadata/salvage/losses.h"

namespace openefs::metadata {

struct Salvaged {
  Losses losses;
  bool lost_position = false;  // it is not known which entries of the log the store had
};

// Creates the engine `to` from the one in `from`, which stays as it is. If the applied index is
// lost, it becomes `last_index`. DATA_LOSS: the store cannot be salvaged.
absl::StatusOr<Salvaged> SalvageStore(const std::string& from, const std::string& to, GroupId group,
                                      const StoreKeys& keys, uint64_t last_index);

}  // namespace openefs::metadata
