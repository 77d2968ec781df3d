// Listings of an S3 bucket. Calls block; any thread.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "control/web/object_store/object_store.h"
#include "control/web/object_store/s3_client.h"

namespace openefs::control {

// Names are relative to the client's prefix.
struct S3ListRequest {
  std::string prefix;
  std::string after = {};
  bool folds_folders = false;  // a folder below `prefix` takes one name, which ends with a slash
};

struct S3ListPage {
  std::vector<std::pair<std::string, ListedObject>> objects;  // as the server has ordered them
  std::vector<std::string> folders;
  std::string next;  // the token of the next page; empty: this is the last
};

// One request. `token` is empty for the first page.
absl::StatusOr<S3ListPage> ReadS3ListPage(S3Client& client, const S3ListRequest& request,
                                          const std::string& token);

// As ObjectStore::ListTogether.
absl::StatusOr<ObjectStore::Page> ListS3Together(S3Client& client, const std::string& prefix,
                                                 const std::string& after,
                                                 const std::string& marks);

}  // namespace openefs::control
