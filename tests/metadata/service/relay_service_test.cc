// A relay between real servers with real certificates. tests/cli/partition_test.py breaks links.
#include "metadata/service/relay_service.h"

#include <atomic>
#include <catch2/catch.hpp>

#include "common/calls/security.h"
#include "common/files.h"
#include "common/stop_signal.h"
#include "common/tls/authority.h"
#include "proto/metadata.pb.h"
#include "tests/common/temp_dir.h"
#include "tests/common/wait.h"

namespace openefs::metadata {
namespace {

using RelayedOutcome = absl::StatusOr<calls::Message>;
constexpr calls::Target kRelayedLeader{Role::kMetadata, 2};
constexpr calls::Target kRelayedDisk{Role::kDataNode, 2};

// Metadata node 1 relays to the two targets above.
struct RelayLab {
  RelayLab() {
    REQUIRE(WriteFileDurably(directory / "ca.pem", authority.certificate).ok());
    leader = calls::MakeServer(SecurityOf(Role::kMetadata, 2));
    leader->Register(calls::Method::kMetadataExecute, [this](const calls::Message& request,
                                                             calls::ReplyCallback reply) {
      lane = request.lane;
      flow = request.flow;
      pb::SegmentResponse response;
      response.add_results()->mutable_cluster_state()->mutable_secrets()->set_handle_key("secret");
      reply(calls::Message{response.SerializeAsString(), {}});
    });
    disk = calls::MakeServer(SecurityOf(Role::kDataNode, 2));
    disk->Register(calls::Method::kPutFragment,
                   [](const calls::Message&, calls::ReplyCallback reply) {
                     reply(absl::ResourceExhaustedError("full"));
                   });
    const auto locate = [this](calls::Target target) -> std::optional<RelayService::Location> {
      if (target.second != 2) return std::nullopt;
      return {{AddressOf(target == kRelayedDisk ? *disk : *leader), "az-b"}};
    };
    const calls::SecurityPtr security = SecurityOf(Role::kMetadata, 1);
    relay = std::make_unique<RelayService>(security, locate, SystemClock::Get());
    server = calls::MakeServer(security);
    relay->Serve(server.get());
    for (auto* each : {&leader, &disk, &server}) REQUIRE((*each)->Start("127.0.0.1:0").ok());
  }
  ~RelayLab() { relay->Stop(); }

  static std::string AddressOf(const calls::Server& server) {
    return "127.0.0.1:" + std::to_string(server.port());
  }

  calls::SecurityPtr SecurityOf(Role role, NodeId id) const {
    const std::string own = directory / (RoleName(role) + std::to_string(id));
    const tls::Identity self{std::string(16, 'c'), "az-a", role, id};
    const int64_t until_s = SystemClock::Get()->WallMs() / 1000 + 3600;
    REQUIRE(WriteFileDurably(own, tls::MakeRoleCredential(authority, self, until_s).value()).ok());
    return calls::LoadSecurity({own, own, directory / "ca.pem"}).value();
  }

  // Tries again while a connection is still being made.
  RelayedOutcome Ask(Role caller, calls::Target target, calls::Method method,
                     const pb::SegmentRequest& request = {}) const {
    const auto channel = calls::MakeChannel(AddressOf(*server), nullptr,
                                            {SecurityOf(caller, 9), Role::kMetadata, 1});
    RelayedOutcome outcome;
    openefs::Await([&] {
      outcome = StopSignal::Wait<RelayedOutcome>(std::make_shared<StopSignal>(), [&](auto done) {
        calls::CallThrough(*channel, target, method,
                           {request.SerializeAsString(), {}, calls::Lane::kWaits, 7},
                           calls::kMaxRelayedCallMs, std::move(done));
      });
      return outcome.status().ToString().find("no connection") == std::string::npos;
    });
    return outcome;
  }

  // Of the last call that the leader got.
  std::atomic<calls::Lane> lane = calls::Lane::kRequests;
  std::atomic<uint64_t> flow = 0;
  TempDir directory;
  tls::Credential authority = tls::MakeAuthority("openefs").value();
  std::unique_ptr<calls::Server> leader;
  std::unique_ptr<calls::Server> disk;
  std::unique_ptr<RelayService> relay;
  std::unique_ptr<calls::Server> server;
};

TEST_CASE("a relay gives no caller more rights or secrets than it has") {
  using enum calls::Method;
  RelayLab lab;
  pb::SegmentRequest request;
  request.add_operations()->mutable_get_cluster_state();
  for (const Role role : {Role::kFrontend, Role::kDataNode}) {
    const RelayedOutcome state = lab.Ask(role, kRelayedLeader, kMetadataExecute, request);
    REQUIRE(state.ok());
    CHECK((state->header.find("secret") != std::string::npos) == (role == Role::kFrontend));
  }
  request.add_operations()->mutable_raise_rules();
  for (const calls::Method method : {kMetadataExecute, kMetadataRun}) {
    CHECK(absl::IsPermissionDenied(
        lab.Ask(Role::kFrontend, kRelayedLeader, method, request).status()));
  }
  CHECK(absl::IsPermissionDenied(lab.Ask(Role::kDataNode, kRelayedDisk, kPutFragment).status()));
  for (const calls::Method method : {kRelay, calls::Method{1}, kRaftMessages, kRenewCertificate}) {
    CHECK(absl::IsInvalidArgument(lab.Ask(Role::kFrontend, kRelayedLeader, method).status()));
  }
}

TEST_CASE("a relay keeps a call in its lane and flow") {
  RelayLab lab;
  REQUIRE(lab.Ask(Role::kControl, kRelayedLeader, calls::Method::kMetadataExecute).ok());
  CHECK(lab.lane == calls::Lane::kWaits);
  CHECK(lab.flow == 7);
}

TEST_CASE("a relay keeps the meaning of errors") {
  using enum calls::Method;
  RelayLab lab;
  CHECK(lab.Ask(Role::kFrontend, kRelayedDisk, kPutFragment).status() ==
        absl::ResourceExhaustedError("full"));
  const absl::Status unknown =
      lab.Ask(Role::kFrontend, {Role::kDataNode, 7}, kPutFragment).status();
  CHECK(absl::IsUnavailable(unknown));
  CHECK(calls::WasNotSent(unknown));
}

}  // namespace
}  // namespace openefs::metadata
