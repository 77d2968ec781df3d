#include "host/stores/store_options.h"

#include <catch2/catch.hpp>

namespace openefs {
namespace {

pb::StoreLocation StoreAt(const std::string& url,
                          const std::string& endpoint = "https://s3.example") {
  pb::StoreLocation location;
  location.set_url(url);
  location.set_endpoint(endpoint);
  return location;
}

TEST_CASE("stores: cold data and backups may not lie in each other's prefix") {
  CHECK_FALSE(CheckApart(StoreAt("s3://b/a"), StoreAt("s3://b/a/")).ok());
  CHECK_FALSE(CheckApart(StoreAt("s3://b"), StoreAt("s3://b/backups")).ok());
  CHECK_FALSE(CheckApart(StoreAt("s3://b/a/cold"), StoreAt("s3://b/a")).ok());
  CHECK(CheckApart(StoreAt("s3://b/a"), StoreAt("s3://b/ab")).ok());
  CHECK(CheckApart(StoreAt("s3://b"), StoreAt("s3://b", "https://other.example")).ok());
}

}  // namespace
}  // namespace openefs
