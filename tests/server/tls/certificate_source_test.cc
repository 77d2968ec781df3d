#include "metadata/client/certificate_source.h"

#include <catch2/catch.hpp>

#include "common/files.h"
#include "metadata/client/cluster_authority.h"
#include "metadata/client/vault.h"
#include "tests/common/temp_dir.h"
#include "tests/server/support/local_metadata.h"

namespace openefs::tls {

using metadata::MakeServerContext;

TEST_CASE("certificates come from given files, or else from the cluster") {
  openefs::testing::LocalMetadata metadata;
  metadata::RecordStore records(&metadata);
  const metadata::VaultPtr vault = metadata::MakeVault(&metadata, nullptr);
  const auto stop = std::make_shared<StopSignal>();
  CHECK(MakeServerContext({.names = {"*.efs.us-east-1.example.com"}}, *vault, stop).ok());
  CHECK(MakeServerContext({}, *vault, stop).status().code() == absl::StatusCode::kInvalidArgument);

  const TempDir directory;
  const auto authority = metadata::ClusterAuthority(records, nullptr);
  REQUIRE(authority.ok());
  const auto credential = IssueServerCertificate(*authority, {"localhost"});
  REQUIRE(credential.ok());
  const std::string certificate = directory.path() + "/certificate.pem";
  const std::string key = directory.path() + "/key.pem";
  REQUIRE(WriteFileDurably(certificate, credential->certificate).ok());
  const auto missing =
      MakeServerContext({.certificate_file = certificate, .key_file = key}, *vault, stop);
  CHECK(missing.status().code() == absl::StatusCode::kNotFound);
  CHECK(std::string(missing.status().message()).find(key) != std::string::npos);
  REQUIRE(WriteFileDurably(key, credential->key).ok());
  CHECK(MakeServerContext({.certificate_file = certificate, .key_file = key}, *vault, stop).ok());
}

}  // namespace openefs::tls
