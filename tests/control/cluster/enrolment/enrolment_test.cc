// Hosts join a metadata node with real certificates; the system group is the real state machine.
#include <catch2/catch.hpp>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "common/clock.h"
#include "common/crypto/root_key.h"
#include "common/files.h"
#include "common/tls/authority.h"
#include "common/tls/trust.h"
#include "control/cluster/enrolment/certificate_file.h"
#include "control/cluster/enrolment/enrol.h"
#include "control/cluster/enrolment/enrolment_service.h"
#include "control/cluster/enrolment/join_tokens.h"
#include "control/cluster/enrolment/renewal.h"
#include "control/core/records/system_client.h"
#include "control/file_systems/provisioning/bootstrap.h"
#include "metadata/secrets/cluster_authority.h"
#include "proto/enrolment_keys.h"
#include "tests/common/free_port.h"
#include "tests/common/temp_dir.h"
#include "tests/control/support/overtaken_client.h"
#include "tests/control/support/system_group.h"

namespace openefs::control {
namespace {

const std::string kCluster(16, 'c');
constexpr int64_t kHourMs = 3'600'000;

// What the service calls the cluster by.
class Connection final : public metadata::MetadataClient {
 public:
  explicit Connection(SystemGroup* group) : group_(group) {}
  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override {
    group_->Execute(std::move(request), std::move(done));
  }

 private:
  SystemGroup* const group_;
};

// Metadata node 1, alone.
class Enrolling {
 public:
  // `other`: the address of metadata node 3, of which this one tells.
  explicit Enrolling(std::string other = "") : other_(std::move(other)) {
    REQUIRE(MakeRootKey(root_key_file()).ok());
    root_key_ = LoadRootKey(root_key_file()).value();
    const int64_t now_ms = SystemClock::Get()->WallMs();
    authority_ = tls::AuthorityOf(*root_key_).value();
    const tls::Identity self{kCluster, "az-a", Role::kMetadata, 1};
    const std::string own = directory_ / "own.pem";
    REQUIRE(WriteFileDurably(
                own, tls::MakeRoleCredential(authority_, self, now_ms / 1000 + 3600).value())
                .ok());
    REQUIRE(WriteFileDurably(directory_ / "ca.pem", authority_.certificate).ok());
    security_ = calls::LoadSecurity({own, own, directory_ / "ca.pem"}).value();
    REQUIRE(FormatCluster(group, kCluster).ok());
    group.AdvanceMs(now_ms - static_cast<int64_t>(GetClusterState(group)->time_ms()));
    Serve();
  }
  ~Enrolling() {
    service_->Stop();
    server_->Stop();
  }

  JoinToken NewToken(int64_t lasts_ms = kHourMs, uint32_t hosts = 0,
                     std::vector<std::string> roles = {}) {
    const auto token = CreateJoinToken(group, *root_key_, authority_.certificate, {address_},
                                       {lasts_ms, hosts, std::move(roles)});
    INFO(token.status().ToString());
    REQUIRE(token.ok());
    return *token;
  }
  std::string Sign(const JoinToken& token) const {
    return tls::SignToken(authority_, token.certificate()).value();
  }
  tls::Identity Identify(const std::string& credential) const {
    const auto trust = tls::Trust::In(authority_.certificate);
    const auto identity =
        trust->Check(credential, tls::PeerEnd::kServer, SystemClock::Get()->WallMs() / 1000);
    INFO(identity.status().ToString());
    REQUIRE(identity.ok());
    return *identity;
  }
  std::string root_key_file() const { return directory_ / "root-key"; }
  std::string authority() const { return authority_.certificate; }
  const std::string& address() const { return address_; }
  const calls::SecurityPtr& security() const { return security_; }

  SystemGroup group;

 private:
  void Serve() {
    address_ = "127.0.0.1:" + std::to_string(FreePort());
    server_ = calls::MakeServer(security_);
    server_->Register(calls::Method::kMetadataStatus,
                      [this](const calls::Message&, calls::ReplyCallback reply) {
                        pb::MetadataNodeStatus status;
                        status.set_node_id(1);
                        status.set_formed(true);
                        status.set_cluster_id(kCluster);
                        status.set_lease_seconds(60);
                        auto* const own = status.add_peers();
                        own->set_node_id(1);
                        own->set_az("az-a");
                        own->set_address(address_);
                        auto* const removed = status.add_peers();
                        removed->set_node_id(4);
                        removed->set_removed(true);
                        if (!other_.empty()) {
                          auto* const other = status.add_peers();
                          other->set_node_id(3);
                          other->set_address(other_);
                        }
                        reply(calls::Message{status.SerializeAsString(), {}});
                      });
    service_ = std::make_unique<EnrolmentService>(
        EnrolmentOptions{.security = security_,
                         .root_key_file = root_key_file(),
                         .authority_file = directory_ / "ca.pem",
                         .metadata_nodes = {{1, address_}},
                         .connect = [this] { return std::make_unique<Connection>(&group); }});
    service_->Serve(*server_);
    REQUIRE(server_->Start(address_).ok());
  }

  const std::string other_;
  const TempDir directory_;
  RootKeyPtr root_key_;
  tls::Credential authority_;
  calls::SecurityPtr security_;
  std::string address_;
  std::unique_ptr<EnrolmentService> service_;
  std::unique_ptr<calls::Server> server_;
};

absl::StatusCode CodeOf(const absl::StatusOr<Enrolled>& enrolled) {
  return enrolled.status().code();
}

const HostRequest kDisk{"az-b", {{Role::kDataNode}}};

}  // namespace

TEST_CASE("a token for one host serves that host for a while, and no other") {
  Enrolling cluster;
  metadata::RecordStore records(&cluster.group);
  const JoinToken token = cluster.NewToken(kHourMs, 1);
  for (int i = 0; i < 2; ++i) CHECK(Enrol(token, kDisk).ok());
  CHECK(ListJoinTokens(cluster.group).value().at(0).hosts_left == 0u);
  const HostRequest behind_same_nat{kDisk.az, kDisk.roles, "other id"};
  CHECK(CodeOf(Enrol(token, behind_same_nat)) == absl::StatusCode::kPermissionDenied);
  const JoinToken taken = cluster.NewToken(kHourMs, 1);
  REQUIRE(UseJoinToken(records, taken.id, {"another host"}, SystemClock::Get()->WallMs()).ok());
  CHECK(CodeOf(Enrol(taken, kDisk)) == absl::StatusCode::kPermissionDenied);
  cluster.group.AdvanceMs(kHourMs / 4);
  CHECK(CodeOf(Enrol(token, kDisk)) == absl::StatusCode::kPermissionDenied);
}

TEST_CASE("one host does not pose as many, nor as one of another zone") {
  Enrolling cluster;
  const JoinToken token = cluster.NewToken(kHourMs, 1, {"datanode"});
  HostRequest disks = kDisk;
  disks.roles.resize(kMaxHostRoles, kDisk.roles.front());
  CHECK(CodeOf(Enrol(token, {"az b", kDisk.roles})) == absl::StatusCode::kInvalidArgument);
  REQUIRE(Enrol(token, disks).ok());
  CHECK(CodeOf(Enrol(token, {"az-c", kDisk.roles})) == absl::StatusCode::kInvalidArgument);
  CHECK(Enrol(token, disks).ok());
  CHECK(CodeOf(Enrol(token, kDisk)) == absl::StatusCode::kPermissionDenied);
}

TEST_CASE("a token counts the certificates of two equal requests that come at once") {
  Enrolling cluster;
  const JoinToken token = cluster.NewToken(kHourMs, 1);
  const auto use = [&, now_ms = SystemClock::Get()->WallMs()](metadata::MetadataClient& client) {
    metadata::RecordStore records(&client);
    return UseJoinToken(records, token.id, {"host", "az-b", kMaxHostRoles}, now_ms);
  };
  OvertakenClient slower(&cluster.group, [&] { CHECK(use(cluster.group).ok()); });
  CHECK(use(slower).ok());
  CHECK(absl::IsPermissionDenied(use(cluster.group)));
}

TEST_CASE("a token for data nodes gives neither another role nor the root key") {
  Enrolling cluster;
  JoinToken token = cluster.NewToken(kHourMs, 1, {"datanode"});
  token.roles.clear();  // its holder can write what it likes
  for (const Role role : {Role::kMetadata, Role::kFrontend, Role::kControl}) {
    const auto refused = Enrol(token, {"az-b", {{Role::kDataNode}, {role}}, "another host"});
    CHECK(CodeOf(refused) == absl::StatusCode::kInvalidArgument);
    CHECK_THAT(refused.status().ToString(), Catch::Contains("only for --roles datanode"));
  }
  CHECK(Enrol(token, kDisk).value().root_key.empty());  // what was refused has not used it up
  CHECK(ListJoinTokens(cluster.group).value().at(0).roles == std::vector<std::string>{"datanode"});

  // A metadata node of a build that knows no roles finds no secret that fits.
  metadata::RecordStore records(&cluster.group);
  pb::JoinTokenRecord record;
  REQUIRE(record.ParseFromString(records.Read(enrolment_keys::JoinToken(token.id))->value));
  CHECK(record.secret_hash().empty());
}

TEST_CASE("a host with a token becomes what it asks for") {
  Enrolling cluster;
  const JoinToken token = JoinToken::Parse(cluster.NewToken().ToString()).value();
  const absl::StatusOr<Enrolled> host =
      Enrol(token,
            {"az-b", {{Role::kMetadata}, {Role::kDataNode}, {Role::kDataNode}, {Role::kFrontend}}});
  INFO(host.status().ToString());
  REQUIRE(host.ok());
  CHECK(host->cluster_id == kCluster);
  CHECK(host->lease_seconds == 60);
  CHECK(host->metadata_nodes.size() == 1);
  CHECK(host->metadata_nodes.front().address == cluster.address());
  CHECK(host->root_key + "\n" == ReadSmallFile(cluster.root_key_file()).value());
  CHECK(std::abs(host->time_ms - SystemClock::Get()->WallMs()) < kHourMs);
  REQUIRE(host->roles.size() == 4);
  CHECK(cluster.Identify(host->roles[0].credential) ==
        tls::Identity{kCluster, "az-b", Role::kMetadata, 5});  // 4 was removed
  CHECK(cluster.Identify(host->roles[1].credential) ==
        tls::Identity{kCluster, "az-b", Role::kDataNode, 1});
  CHECK(cluster.Identify(host->roles[2].credential) ==
        tls::Identity{kCluster, "az-b", Role::kDataNode, 2});
  CHECK(cluster.Identify(host->roles[3].credential) ==
        tls::Identity{kCluster, "az-b", Role::kFrontend, 2});  // 1 is the first host's

  // Another host gets other ids, and no root key where it needs none.
  const absl::StatusOr<Enrolled> other = Enrol(token, kDisk);
  REQUIRE(other.ok());
  CHECK(other->roles.front().node_id == 3);
  CHECK(other->root_key.empty());
  CHECK(CodeOf(Enrol(token, {"az-b", {{Role::kDataNode, 2}}})) == absl::StatusCode::kAlreadyExists);
  CHECK(Enrol(token, {"az-b", {{Role::kDataNode, 9}}})->roles.front().node_id == 9);
  // The last id that there is: somebody's finger slipped, and others still want to join.
  CHECK(CodeOf(Enrol(token, {"az-b", {{Role::kDataNode, UINT32_MAX}}})) ==
        absl::StatusCode::kInvalidArgument);
  CHECK(Enrol(token, kDisk)->roles.front().node_id == 10);
}

TEST_CASE("hosts join a cluster whose NFS clients trust an authority from before") {
  Enrolling cluster;
  metadata::RecordStore records(&cluster.group);
  const auto before = metadata::ClusterAuthority(records, nullptr);  // a random one
  REQUIRE(before.ok());
  const absl::StatusOr<Enrolled> host = Enrol(cluster.NewToken(), kDisk);
  INFO(host.status().ToString());
  REQUIRE(host.ok());
  CHECK(cluster.Identify(host->roles.front().credential).node_id == 1);
  CHECK(tls::FingerprintOf(host->authority) == tls::FingerprintOf(cluster.authority()));
}

TEST_CASE("hosts that join at the same time are different nodes") {
  Enrolling cluster;
  const JoinToken token = cluster.NewToken();
  std::vector<NodeId> ids(8);
  std::vector<std::thread> hosts;
  for (NodeId& id : ids) {
    hosts.emplace_back([&] {
      const absl::StatusOr<Enrolled> enrolled = Enrol(token, kDisk);
      if (enrolled.ok()) id = enrolled->roles.front().node_id;
    });
  }
  for (std::thread& host : hosts) host.join();
  std::sort(ids.begin(), ids.end());
  CHECK(ids == std::vector<NodeId>{1, 2, 3, 4, 5, 6, 7, 8});
}

TEST_CASE("tokens end, are revoked, and are not guessed") {
  Enrolling cluster;
  const JoinToken short_one = cluster.NewToken(kHourMs);
  const JoinToken revoked = cluster.NewToken(2 * kHourMs);
  const JoinToken good = cluster.NewToken(2 * kHourMs);
  CHECK(ListJoinTokens(cluster.group)->size() == 3);
  cluster.group.AdvanceMs(kHourMs + 1'000);
  CHECK(CodeOf(Enrol(short_one, kDisk)) == absl::StatusCode::kPermissionDenied);
  CHECK(RevokeJoinToken(cluster.group, revoked.id).ok());
  CHECK(absl::IsNotFound(RevokeJoinToken(cluster.group, revoked.id)));
  CHECK(CodeOf(Enrol(revoked, kDisk)) == absl::StatusCode::kPermissionDenied);
  CHECK(Enrol(good, kDisk).ok());

  // Without the right secret there is no certificate, so nobody listens.
  JoinToken guessed = good;
  guessed.secret[0] ^= 1;
  CHECK(CodeOf(Enrol(guessed, kDisk)) == absl::StatusCode::kUnavailable);
  // The record decides also about a token that the authority has signed.
  guessed.signature = cluster.Sign(guessed);
  for (int i = 2; i < WrongTokens::kMaxWrong; ++i) {
    CHECK(CodeOf(Enrol(guessed, kDisk)) == absl::StatusCode::kPermissionDenied);
  }
  CHECK(CodeOf(Enrol(guessed, kDisk)) == absl::StatusCode::kResourceExhausted);
  CHECK(CodeOf(Enrol(good, kDisk)) == absl::StatusCode::kResourceExhausted);
  // A new token clears away those that have ended.
  (void)cluster.NewToken();
  CHECK(ListJoinTokens(cluster.group)->size() == 2);
}

TEST_CASE("a token's certificate holds for its id and its time alone") {
  Enrolling cluster;
  const JoinToken good = cluster.NewToken();
  JoinToken changed = good;
  changed.certificate_end_s += 1;
  CHECK(CodeOf(Enrol(changed, kDisk)) == absl::StatusCode::kUnavailable);
  changed = good;
  changed.id = cluster.NewToken().id;
  CHECK(CodeOf(Enrol(changed, kDisk)) == absl::StatusCode::kUnavailable);
  changed.id = "a,DNS:b";
  CHECK(CodeOf(Enrol(changed, kDisk)) == absl::StatusCode::kInvalidArgument);
  changed = good;
  changed.certificate_end_s = SystemClock::Get()->WallMs() / 1000 - 10;
  changed.signature = cluster.Sign(changed);
  CHECK_THAT(Enrol(changed, kDisk).status().ToString(), Catch::Contains("the token has expired"));
  changed.signature.clear();
  CHECK_THAT(JoinToken::Parse(changed.ToString()).status().ToString(),
             Catch::Contains("copy the whole word"));
}

TEST_CASE("a host gives its secret to nobody but the token's cluster") {
  Enrolling cluster;
  Enrolling other;
  JoinToken token = cluster.NewToken();
  token.members = {other.address()};
  CHECK(CodeOf(Enrol(token, kDisk)) == absl::StatusCode::kUnavailable);
  token.members.push_back(cluster.address());
  CHECK(Enrol(token, kDisk).ok());
}

TEST_CASE("what is no token is told at once") {
  const JoinToken token{{"10.0.1.11:7001"},   std::string(32, 'a'), "0a0b0c0d",
                        std::string(16, 's'), {"datanode"},         1'800'000'000,
                        std::string(71, 'g')};
  const std::string text = token.ToString();
  const JoinToken parsed = JoinToken::Parse(" " + text + "\n").value();
  CHECK(parsed.members == token.members);
  CHECK(parsed.authority == token.authority);
  CHECK(parsed.id == token.id);
  CHECK(parsed.secret == token.secret);
  CHECK(parsed.roles == token.roles);
  CHECK(parsed.certificate_end_s == token.certificate_end_s);
  CHECK(parsed.signature == token.signature);
  for (size_t size = 0; size < text.size(); ++size) {
    CHECK_FALSE(JoinToken::Parse(text.substr(0, size)).ok());
  }
  CHECK_FALSE(JoinToken::Parse("az-a=10.0.1.11").ok());
}

TEST_CASE("who renews its certificate knows the metadata nodes that came later") {
  Enrolling cluster("127.0.0.1:1");
  const std::map<NodeId, std::string> configured = {{1, cluster.address()}};
  const auto stop = std::make_shared<StopSignal>();
  const auto members = PresentMembers(cluster.security(), configured, stop);
  CHECK(members == std::map<NodeId, std::string>{{1, cluster.address()}, {3, "127.0.0.1:1"}});
  // Nobody answers: what was known counts.
  CHECK(PresentMembers(cluster.security(), {{7, "127.0.0.1:1"}}, stop).contains(7));
}

TEST_CASE("a metadata node that was removed gets no new certificate") {
  Enrolling cluster;
  const TempDir directory;
  const std::string file = directory / "own.pem";
  const auto authority = tls::AuthorityOf(*LoadRootKey(cluster.root_key_file()).value()).value();
  REQUIRE(WriteCertificateFile(directory / "ca.pem", cluster.authority()).ok());
  const NodeId node = GENERATE(1, 4);
  const auto own = tls::MakeRoleCredential(authority, {kCluster, "az-a", Role::kMetadata, node},
                                           (SystemClock::Get()->WallMs() + kHourMs) / 1000);
  REQUIRE(WriteCertificateFile(file, own.value()).ok());
  const auto security = calls::LoadSecurity({file, file, directory / "ca.pem"}).value();
  CHECK(RenewCertificate(file, security, {{1, cluster.address()}}).ok() == (node == 1));
}

TEST_CASE("members renew their certificates, but who was taken out") {
  Enrolling cluster;
  const TempDir directory;
  const Enrolled host = Enrol(cluster.NewToken(), kDisk).value();
  const std::string file = directory / "own.pem";
  const std::string authority = directory / "ca.pem";
  REQUIRE(WriteCertificateFile(file, host.roles.front().credential).ok());
  REQUIRE(WriteCertificateFile(authority, host.authority).ok());
  const calls::SecurityPtr security = calls::LoadSecurity({file, file, authority}).value();
  const std::map<NodeId, std::string> nodes = {{1, cluster.address()}};
  const absl::Status renewed = RenewCertificate(file, security, nodes);
  INFO(renewed.ToString());
  REQUIRE(renewed.ok());
  const std::string after = ReadSmallFile(file).value();
  CHECK(after != host.roles.front().credential);
  CHECK(cluster.Identify(after) == cluster.Identify(host.roles.front().credential));
  CHECK(calls::LoadSecurity({file, file, authority}).ok());

  const NodeId node = host.roles.front().node_id;
  pb::Operation registration;
  registration.mutable_register_data_node()->set_cluster_id(kCluster);
  pb::DataNode* const registered = registration.mutable_register_data_node()->mutable_node();
  registered->set_node_id(node);
  registered->set_az("az-b");
  registered->set_address("10.0.2.21:7002");
  registered->set_store_id(std::string(16, 's'));
  pb::Operation removal;
  removal.mutable_set_node_status()->set_node_id(node);
  removal.mutable_set_node_status()->set_status(pb::NODE_GONE);
  REQUIRE(ExecuteAll(std::make_shared<StopSignal>(), cluster.group, kSystemGroup,
                     {registration, removal})
              .ok());
  CHECK(absl::IsPermissionDenied(RenewCertificate(file, security, nodes)));
  CHECK(ReadSmallFile(file).value() == after);
}

}  // namespace openefs::control
