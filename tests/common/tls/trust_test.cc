#include "common/tls/trust.h"

#include <catch2/catch.hpp>

#include "tests/common/tls/test_credentials.h"

namespace openefs::tls {
namespace {

const Identity kNode{kTestCluster, "az-a", Role::kDataNode, 7};

Credential Authority(const std::string& name = "openefs") {
  absl::StatusOr<Credential> made = MakeAuthority(name);
  REQUIRE(made.ok());
  return *std::move(made);
}

std::string Why(const absl::StatusOr<Identity>& checked) {
  REQUIRE_FALSE(checked.ok());
  CHECK(checked.status().code() == absl::StatusCode::kUnauthenticated);
  return std::string(checked.status().message());
}

}  // namespace

TEST_CASE("a certificate says who its owner is, at either end") {
  const Credential authority = Authority();
  const Trust trust = Trust::In(authority.certificate).value();
  const std::string shown = MakeRoleCredential(authority, kNode, InAnHour()).value();
  const int64_t now_s = InAnHour() - 3600;
  CHECK(trust.Check(shown, PeerEnd::kClient, now_s).value() == kNode);
  CHECK(trust.Check(shown, PeerEnd::kServer, now_s).value() == kNode);
  CHECK(Why(trust.Check(shown, PeerEnd::kClient, now_s + 3700))
            .starts_with("certificate expired on"));
  CHECK(Why(trust.Check("", PeerEnd::kClient, now_s)) == "certificate cannot be read");
}

TEST_CASE("others than members of the cluster are not believed") {
  const Credential authority = Authority();
  const Trust trust = Trust::In(authority.certificate).value();
  const int64_t now_s = InAnHour() - 3600;
  // Another authority may call itself the same.
  const std::string foreign = MakeRoleCredential(Authority(), kNode, InAnHour()).value();
  CHECK(Why(trust.Check(foreign, PeerEnd::kClient, now_s)) ==
        "certificate was issued by another authority");
  // What a front-end shows to NFS clients names no role.
  const Credential front_end = IssueServerCertificate(authority, {"*.efs.example.com"}).value();
  CHECK(Why(trust.Check(front_end.certificate, PeerEnd::kServer, now_s)) ==
        "certificate names no role");
  CHECK_FALSE(trust.Check(front_end.certificate, PeerEnd::kClient, now_s).ok());
  CHECK_FALSE(trust.Check(authority.certificate, PeerEnd::kServer, now_s).ok());
}

TEST_CASE("the authority of a root key is the same on every host") {
  const SealingKey root_key(std::string(SealingKey::kBytes, 'r'));
  const Credential here = AuthorityOf(root_key).value();
  const Credential there = AuthorityOf(root_key).value();
  CHECK(FingerprintOf(here.certificate).value() == FingerprintOf(there.certificate).value());
  const int64_t now_s = InAnHour() - 3600;
  CHECK(Trust::In(here.certificate)
            .value()
            .Check(MakeRoleCredential(there, kNode, InAnHour()).value(), PeerEnd::kClient, now_s)
            .ok());

  const Credential other = AuthorityOf(SealingKey(std::string(SealingKey::kBytes, 's'))).value();
  CHECK(FingerprintOf(other.certificate).value() != FingerprintOf(here.certificate).value());
}

TEST_CASE("a host that knows the fingerprint finds the authority in what it is shown") {
  const Credential authority = Authority();
  const std::string shown = MakeRoleCredential(authority, kNode, InAnHour()).value();
  const std::string fingerprint = FingerprintOf(authority.certificate).value();
  CHECK(AuthorityIn(shown, fingerprint).value() == authority.certificate);
  CHECK_FALSE(AuthorityIn(shown, std::string(32, 'x')).ok());
  CHECK_FALSE(
      AuthorityIn(MakeRoleCredential(Authority(), kNode, InAnHour()).value(), fingerprint).ok());
}

TEST_CASE("certificates are made for keys that ask, and identities that can be written") {
  const Credential authority = Authority();
  const KeyRequest request = MakeKeyRequest().value();
  const auto refused = [&](const Identity& identity, const std::string& asked) {
    return IssueRoleCertificate(authority, identity, asked, InAnHour()).status().code() ==
           absl::StatusCode::kInvalidArgument;
  };
  CHECK_FALSE(refused(kNode, request.request));
  CHECK(refused(kNode, "no request"));
  CHECK(refused(kNode, request.key));
  std::string changed = request.request;
  changed[changed.size() / 2] ^= 1;
  CHECK(refused(kNode, changed));
  CHECK(refused({kTestCluster, "zone a", Role::kDataNode, 7}, request.request));
  CHECK(refused({kTestCluster, "", Role::kDataNode, 7}, request.request));
  CHECK(refused({"", "az-a", Role::kDataNode, 7}, request.request));
}

TEST_CASE("identities are written in one way only") {
  const std::string cluster = "spiffe://63636363636363636363636363636363/";
  CHECK(ToUri(kNode).value() == cluster + "az-a/datanode/7");
  for (const Identity& identity : {kNode, Identity{kTestCluster, "b_1.x", Role::kFrontend, 0},
                                   Identity{kTestCluster, "z", Role::kMetadata, 4'294'967'295}}) {
    CHECK(ParseUri(ToUri(identity).value()).value() == identity);
  }
  for (const char* wrong : {"", "az-a", "az-a/datanode/0", "az-a/datanode/07", "az-a/datanode/+7",
                            "az-a/datanode/", "az-a/datanode/7/", "az-a/datanode/4294967296",
                            "az-a/king/7", "az a/datanode/7", "../datanode/7", "/datanode/7"}) {
    INFO(wrong);
    CHECK_FALSE(ParseUri(cluster + wrong).ok());
  }
  CHECK_FALSE(ParseUri("https://63636363636363636363636363636363/az-a/datanode/7").ok());
  CHECK_FALSE(ParseUri("spiffe://6363/az-a/datanode/7").ok());
}

}  // namespace openefs::tls
