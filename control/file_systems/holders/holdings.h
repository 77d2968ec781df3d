// Pages of the locks, delegations and opens of one file system, in this order. Calls block.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "metadata/client/metadata_client.h"

namespace openefs::control {

struct HoldingQuery {
  FileSystemId fs = 0;
  std::optional<pb::FileRef> file = std::nullopt;  // unset: all files
  uint64_t client_id = 0;                          // 0: all clients
  size_t limit = 1;
  std::string token = {};  // of the page before
};

struct HoldingPage {
  std::vector<pb::Holding> holdings;  // may be empty although there are more
  std::string token;                  // empty: this is the last page
};

// INVALID_ARGUMENT: the token is malformed. NOT_FOUND: the file system does not exist.
absl::StatusOr<HoldingPage> ListHoldingPage(metadata::MetadataClient& client,
                                            const HoldingQuery& query);

}  // namespace openefs::control
