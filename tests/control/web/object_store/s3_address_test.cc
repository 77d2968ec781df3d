#include "control/web/object_store/s3_address.h"

#include <catch2/catch.hpp>

namespace openefs::control {

TEST_CASE("S3 address: Amazon gets virtual-host names where its certificate allows them") {
  const auto url_of = [](const char* store, const std::string& endpoint, const char* addressing) {
    const S3Url url = ParseS3Address(store, endpoint, "region", addressing).value().UrlOf("a", "");
    return url.origin + url.target;
  };
  const std::string amazon = AmazonS3Endpoint("eu-west-1");
  CHECK(url_of("s3://b/p", amazon, "") == "https://b.s3.eu-west-1.amazonaws.com/p/a");
  CHECK(url_of("s3://b", AmazonS3Endpoint("cn-north-1"), "") ==
        "https://b.s3.cn-north-1.amazonaws.com.cn/a");
  CHECK(url_of("s3://b.c", amazon, "") == amazon + "/b.c/a");
  CHECK(url_of("s3://Old", amazon, "") == amazon + "/Old/a");
  CHECK(url_of("s3://b", amazon, "path") == amazon + "/b/a");
  CHECK(url_of("s3://b", "https://s3.test", "") == "https://s3.test/b/a");
  CHECK(url_of("s3://b", "http://s3.test:9", "virtual") == "http://b.s3.test:9/a");
  CHECK_FALSE(ParseS3Address("s3://b", "http://127.0.0.1:9", "region", "virtual").ok());
}

TEST_CASE("S3 address: another region moves Amazon's endpoint") {
  S3Address address =
      ParseS3Address("s3://b", AmazonS3Endpoint("us-east-1"), "us-east-1", "").value();
  for (const char* region : {"", "us-east-1", "other.test/"})
    CHECK_FALSE(address.MoveToRegion(region));
  CHECK(address.MoveToRegion("eu-west-1"));
  CHECK(address.UrlOf("", "q").origin == "https://b.s3.eu-west-1.amazonaws.com");
  CHECK(address.UrlOf("", "q").target == "/?q");
}

TEST_CASE("S3 address: a redirect keeps the object, the query and TLS") {
  const S3Url from{"https://s3.test", "/b/a"};
  CHECK(ResolveS3Redirect(from, "https://b.s3.test/a?rk=1").value().target == "/a?rk=1");
  CHECK(ResolveS3Redirect(from, "/b/a").value().origin == from.origin);
  CHECK(ResolveS3Redirect({from.origin, "/b/a?retention="}, "/b/a?rk=1&retention").ok());
  CHECK_FALSE(ResolveS3Redirect({from.origin, "/b/a?retention="}, "/b/a").ok());
  for (const char* location : {"http://s3.test/b/a", "https://s3.test/login", "https://s3.test",
                               "file:///b/a", "https://user@s3.test/b/a", "a"})
    CHECK_FALSE(ResolveS3Redirect(from, location).ok());
}

}  // namespace openefs::control
