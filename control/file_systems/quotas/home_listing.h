// The directories in the path of one default quota.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/stop_signal.h"
#include "metadata/client/metadata_client.h"

namespace openefs::control {

// Five times the quotas that a file system can have. Further entries are not read.
inline constexpr size_t kMaxListedEntries = 50'000;

struct HomeListing {
  struct Home {
    std::string name;
    InodeId inode = 0;
    uint32_t owner = 0;

    bool operator==(const Home&) const = default;
  };

  InodeId parent = 0;   // 0: the path leads to no directory
  uint64_t change = 0;  // of the parent, before it was listed
  size_t entries = 0;   // of any type
  bool is_complete = false;
  std::vector<Home> homes;
};

// Brings `listing` up to date. That takes one read while the parent is unchanged, unless
// `with_owners` is set: `chown` does not change the parent. True: the homes differ. Blocks.
absl::StatusOr<bool> UpdateHomeListing(metadata::MetadataClient& client,
                                       const std::shared_ptr<StopSignal>& signal, FileSystemId fs,
                                       const std::string& path, bool with_owners,
                                       HomeListing& listing);

}  // namespace openefs::control
