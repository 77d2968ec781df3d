// A front-end asks the vaults of metadata nodes, with real certificates; the system group is the
// real state machine.
#include "control/cluster/keys/vault_service.h"

#include <openssl/x509v3.h>

#include <catch2/catch.hpp>
#include <memory>
#include <string>
#include <vector>

#include "common/calls/security.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/sigv4.h"
#include "common/tls/authority.h"
#include "common/tls/pem.h"
#include "common/tls/trust.h"
#include "metadata/client/record_store.h"
#include "metadata/secrets/access_secret.h"
#include "metadata/secrets/master_key.h"
#include "proto/efs_keys.h"
#include "tests/common/temp_dir.h"
#include "tests/control/support/system_group.h"

namespace openefs::control {
namespace {

const RootKeyPtr kRoot = std::make_shared<const SealingKey>(std::string(SealingKey::kBytes, 'r'));
const std::string kDataKey(32, 'd');

int64_t NowS() { return SystemClock::Get()->WallMs() / 1000; }

class VaultCluster {
 public:
  VaultCluster() {
    REQUIRE(WriteFileDurably(directory_ / "ca.pem", authority.certificate).ok());
    master.set_id("master");
    master.add_materials(metadata::MasterKey::MakeMaterial(*kRoot, "master", 0));
    PutMaster(pb::KmsKey::ENABLED);
    pb::EfsFileSystem file_system;
    file_system.set_id("fs-1");
    file_system.set_master_key("master");
    file_system.add_data_keys(metadata::MasterKey::Open(*kRoot, master)
                                  ->Encrypt(kDataKey, metadata::DataKeyContext("fs-1", 0)));
    Put(efs_keys::FileSystem("1", "fs-1"), file_system);
  }
  ~VaultCluster() {
    for (const auto& service : services_) service->Stop();
    for (const auto& server : servers_) server->Stop();
  }

  void Put(const std::string& key, const google::protobuf::MessageLite& message) {
    REQUIRE(records.Change(metadata::RecordChange().Put(key, message.SerializeAsString())).ok());
  }
  void PutMaster(pb::KmsKey::State state) {
    master.set_state(state);
    Put(efs_keys::KmsKey("master"), master);
  }

  void AddNode(metadata::VaultPtr vault) {
    const auto id = static_cast<NodeId>(servers_.size() + 1);
    calls::Server& server =
        *servers_.emplace_back(calls::MakeServer(SecurityOf(Role::kMetadata, id)));
    services_.emplace_back(std::make_unique<VaultService>(server))->Open(vault);
    REQUIRE(server.Start("127.0.0.1:0").ok());
    channels_.push_back(calls::MakeChannel("127.0.0.1:" + std::to_string(server.port()), nullptr,
                                           {SecurityOf(Role::kFrontend, 0), Role::kMetadata, id}));
  }
  void AddNode() { AddNode(metadata::MakeVault(&group, kRoot)); }

  absl::StatusOr<pb::VaultReply> Ask(const pb::VaultRequest& request) {
    return metadata::MakeRemoteVault([this] { return channels_; })
        ->Ask(request, std::make_shared<StopSignal>());
  }

  SystemGroup group;
  metadata::RecordStore records{&group};
  const tls::Credential authority = tls::AuthorityOf(*kRoot).value();
  pb::KmsKey master;

 private:
  calls::SecurityPtr SecurityOf(Role role, NodeId id) {
    const std::string own = directory_ / (std::to_string(++certificates_) + ".pem");
    const tls::Identity self{std::string(16, 'c'), "az-a", role, id};
    REQUIRE(WriteFileDurably(own, tls::MakeRoleCredential(authority, self, NowS() + 3600).value())
                .ok());
    return calls::LoadSecurity({own, own, directory_ / "ca.pem"}).value();
  }

  const TempDir directory_;
  int certificates_ = 0;
  std::vector<std::unique_ptr<VaultService>> services_;
  std::vector<std::unique_ptr<calls::Server>> servers_;
  std::vector<std::shared_ptr<calls::Channel>> channels_;
};

pb::VaultRequest DataKey(uint32_t version = 0, const std::string& account = "1") {
  pb::VaultRequest request;
  request.mutable_open_data_key()->set_account(account);
  request.mutable_open_data_key()->set_file_system("fs-1");
  request.mutable_open_data_key()->set_version(version);
  return request;
}

pb::VaultRequest SignedWith(const std::string& secret) {
  pb::VaultRequest request;
  pb::SignedRequest& asked = *request.mutable_check_signature();
  asked.set_access_key("AKIAann");
  asked.set_region("us-east-1");
  asked.set_time("20261120T080000Z");
  asked.set_canonical_request("GET");
  asked.set_signature(
      SignSigv4(secret, {"20261120", "us-east-1", "elasticfilesystem"}, asked.time(), "GET"));
  return request;
}

pb::VaultRequest CertificateFor(const std::string& name) {
  pb::VaultRequest request;
  request.mutable_certify_server()->add_names(name);
  request.mutable_certify_server()->set_certificate_request(tls::MakeKeyRequest()->request);
  return request;
}

}  // namespace

TEST_CASE("the vault tells a data key while its master key may be used") {
  VaultCluster cluster;
  cluster.AddNode();
  CHECK(cluster.Ask(DataKey()).value().data_key() == kDataKey);
  CHECK(absl::IsUnavailable(cluster.Ask(DataKey(1)).status()));
  CHECK(absl::IsUnavailable(cluster.Ask(DataKey(UINT32_MAX)).status()));
  CHECK(absl::IsUnavailable(cluster.Ask(DataKey(0, "2")).status()));
  CHECK_FALSE(cluster.Ask({}).ok());
  cluster.PutMaster(pb::KmsKey::DISABLED);
  CHECK(absl::IsUnavailable(cluster.Ask(DataKey()).status()));
  REQUIRE(cluster.records.Change(metadata::RecordChange().Remove(efs_keys::KmsKey("master"))).ok());
  CHECK(absl::IsDataLoss(cluster.Ask(DataKey()).status()));
}

TEST_CASE("a vault that cannot answer calls no key lost, and the next one is asked") {
  VaultCluster cluster;
  SystemGroup cut_off;
  cut_off.SetStatus(absl::UnavailableError("no leader"));
  cluster.AddNode(metadata::MakeVault(&cut_off, kRoot));
  cluster.AddNode(metadata::MakeVault(&cluster.group, nullptr));
  CHECK(absl::IsUnavailable(cluster.Ask(DataKey()).status()));
  cluster.AddNode();
  CHECK(cluster.Ask(DataKey()).value().data_key() == kDataKey);
}

TEST_CASE("the vault says whether a signature is right, and keeps the secret") {
  VaultCluster cluster;
  cluster.AddNode();
  CHECK_FALSE(cluster.Ask(SignedWith("")).value().signature_holds());
  pb::EfsAccessKey key;
  key.set_id("AKIAann");
  metadata::PutSecret(kRoot.get(), "secret", &key);
  cluster.Put(efs_keys::AccessKey(key.id()), key);
  CHECK(cluster.Ask(SignedWith("secret")).value().signature_holds());
  CHECK_FALSE(cluster.Ask(SignedWith("guessed")).value().signature_holds());
  key.set_disabled(true);
  cluster.Put(efs_keys::AccessKey(key.id()), key);
  CHECK_FALSE(cluster.Ask(SignedWith("secret")).value().signature_holds());
}

TEST_CASE("a front-end gets no certificate with which it could be somebody else") {
  VaultCluster cluster;
  cluster.AddNode();
  const auto own = cluster.Ask(CertificateFor("*.efs.us-east-1.amazonaws.com"));
  REQUIRE(own.ok());
  const auto trust = tls::Trust::In(cluster.authority.certificate);
  CHECK_FALSE(trust->Check(own->certificate(), tls::PeerEnd::kServer, NowS()).ok());
  CHECK_FALSE(cluster.Ask(CertificateFor("10.0.1.41")).ok());
  CHECK_FALSE(cluster.Ask(CertificateFor("*.efs.a,IP:10.0.1.41")).ok());
  CHECK_FALSE(cluster.Ask(CertificateFor("*.efs.a,URI:spiffe://6363/az-a/metadata/1")).ok());
}

TEST_CASE("a front-end gets certificates for addresses only as an RPC server", "[xprtsec]") {
  VaultCluster cluster;
  cluster.AddNode();
  const auto ask = [&](const std::string& name, int64_t end_s = NowS()) {
    pb::VaultRequest request = CertificateFor(name);
    request.mutable_certify_server()->set_rpc_only(true);
    request.mutable_certify_server()->set_end_s(end_s);
    return cluster.Ask(request);
  };
  const auto reply = ask("10.0.1.41");
  REQUIRE(reply.ok());
  const auto certificates = tls::ReadCertificates(reply->certificate());
  REQUIRE(certificates.size() == 1);
  X509* const certificate = certificates.front().get();
  CHECK(X509_check_ip_asc(certificate, "10.0.1.41", 0) == 1);
  CHECK(X509_check_purpose(certificate, X509_PURPOSE_SSL_SERVER, 0) == 0);
  CHECK(X509_check_purpose(certificate, X509_PURPOSE_SSL_CLIENT, 0) == 0);
  CHECK_FALSE(ask("*.example.com").ok());
  CHECK_FALSE(ask("10.0.1.41", 0).ok());  // it would never expire
  CHECK_FALSE(ask("a,URI:spiffe://6363/az-a/metadata/1").ok());
}

}  // namespace openefs::control
