// Who gets through to a server with certificates, and whom a channel speaks to.
#include "common/calls/security.h"

#include <catch2/catch.hpp>
#include <future>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "common/calls/channel.h"
#include "common/calls/grpc_status.h"
#include "common/calls/methods.h"
#include "common/calls/revocation_list.h"
#include "common/metrics/metrics.h"
#include "tests/common/calls/after_unlock.h"
#include "tests/common/captured_log.h"
#include "tests/common/notification.h"
#include "tests/common/temp_dir.h"
#include "tests/common/tls/test_credentials.h"
#include "tests/common/wait.h"

namespace openefs::calls {
namespace {

using tls::Credential;
using tls::Identity;
using tls::kTestCluster;

const Identity kServer{kTestCluster, "az-a", Role::kMetadata, 2};
const std::vector<Method> kMethods = {
    Method::kMetadataExecute, Method::kMetadataStatus, Method::kMetadataCheck,
    Method::kMetadataAdmin,   Method::kEnrol,          Method::kRenewCertificate,
    Method::kRaftMessages,    Method::kPeerHello,      Method::kSnapshot,
    Method::kPutFragment,     Method::kGetFragment,    Method::kDeleteFragments,
    Method::kListFragments,   Method::kAdoptPlaces,    Method::kDataNodeStatus,
    Method::kVault,           Method::kMetadataRun,    Method::kRelay,
    Method::kRelayProbe,      Method::kLinkReport};

Credential NewAuthority() {
  absl::StatusOr<Credential> made = tls::MakeAuthority("openefs");
  REQUIRE(made.ok());
  return *std::move(made);
}

// Files of one process.
class Member {
 public:
  Member(const Credential& authority, const Identity& identity) {
    Write(authority, identity, tls::InAnHour());
  }
  void Write(const Credential& authority, const Identity& identity, int64_t end_s) {
    REQUIRE(WriteFileDurably(directory_ / "own.pem",
                             tls::MakeRoleCredential(authority, identity, end_s).value())
                .ok());
    Trust(authority);
  }
  void Trust(const Credential& authority) {
    REQUIRE(WriteFileDurably(directory_ / "ca.pem", authority.certificate).ok());
  }
  SecurityFiles files() const {
    return {directory_ / "own.pem", directory_ / "own.pem", directory_ / "ca.pem"};
  }
  SecurityPtr Load(const Clock* clock = SystemClock::Get()) const {
    absl::StatusOr<SecurityPtr> loaded = LoadSecurity(files(), clock);
    INFO(loaded.status().ToString());
    REQUIRE(loaded.ok());
    return *std::move(loaded);
  }

 private:
  const TempDir directory_;
};

// By this clock a certificate for ten minutes has expired, and one for an hour has not.
const ShiftedClock kHalfAnHourLater(std::chrono::minutes(30));

// Answers every method with its name.
std::unique_ptr<Server> Serve(const SecurityPtr& security) {
  std::unique_ptr<Server> server = MakeServer(security);
  for (const Method method : kMethods) {
    server->Register(method, [method](const Message&, ReplyCallback reply) {
      reply(Message{MethodName(method), {}});
    });
  }
  REQUIRE(server->Start("127.0.0.1:0").ok());
  return server;
}

std::string AddressOf(const Server& server) { return "127.0.0.1:" + std::to_string(server.port()); }

absl::Status CallOnce(Channel& channel, Method method) {
  Notification replied;
  absl::Status result;
  channel.Call(method, {}, 60'000, [&](const absl::StatusOr<Message>& reply) {
    result = reply.status();
    if (reply.ok()) CHECK(reply->header == MethodName(method));
    replied.Notify();
  });
  replied.Wait();
  return result;
}

absl::Status CallOnce(const Server& server, const SecurityPtr& security, Method method,
                      NodeId node = kServer.node_id) {
  const auto channel = MakeChannel(AddressOf(server), nullptr, {security, Role::kMetadata, node});
  return CallOnce(*channel, method);
}

SecurityPtr NewHost(const Credential& authority, const Credential& token) {
  return SecurityOfNewHost(tls::FingerprintOf(authority.certificate).value(), token);
}

uint64_t Refused(const char* why) {
  return metrics::GetCounter("openefs_peer_refused_total", "", {{"why", why}}).Value();
}

}  // namespace

TEST_CASE("every cell of the table of who may call what") {
  // metadata datanode frontend control, a new host with a token
  const std::map<Method, std::string> expected = {
      {Method::kMetadataExecute, "yyyy-"}, {Method::kMetadataStatus, "yyyy-"},
      {Method::kMetadataCheck, "y--y-"},   {Method::kMetadataAdmin, "y--y-"},
      {Method::kEnrol, "----y"},           {Method::kRenewCertificate, "yyyy-"},
      {Method::kRaftMessages, "y----"},    {Method::kPeerHello, "y----"},
      {Method::kSnapshot, "y----"},        {Method::kPutFragment, "y-yy-"},
      {Method::kGetFragment, "y-yy-"},     {Method::kDeleteFragments, "---y-"},
      {Method::kListFragments, "y--y-"},   {Method::kAdoptPlaces, "---y-"},
      {Method::kDataNodeStatus, "y--y-"},  {Method::kVault, "--y--"},
      {Method::kMetadataRun, "yyyy-"},     {Method::kRelay, "yyyy-"},
      {Method::kRelayProbe, "yyyy-"},      {Method::kLinkReport, "y----"}};
  REQUIRE(expected.size() == kMethods.size());
  const Credential authority = NewAuthority();
  const Member server_files(authority, kServer);
  const std::unique_ptr<Server> server = Serve(server_files.Load());
  std::map<Method, std::string> found;
  const auto ask = [&](const SecurityPtr& security) {
    for (const Method method : kMethods) {
      const auto channel =
          MakeChannel(AddressOf(*server), nullptr, {security, Role::kMetadata, 2, method});
      const absl::Status answer = CallOnce(*channel, method);
      if (!answer.ok()) CHECK(answer.code() == absl::StatusCode::kPermissionDenied);
      found[method] += answer.ok() ? 'y' : '-';
    }
  };
  for (const Role role : {Role::kMetadata, Role::kDataNode, Role::kFrontend, Role::kControl}) {
    ask(Member(authority, {kTestCluster, "az-b", role, 9}).Load());
  }
  ask(NewHost(authority, tls::TokenOf(authority)));
  for (const Method method : kMethods) {
    INFO(MethodName(method));
    CHECK(found[method] == expected.at(method));
  }
  CHECK_FALSE(MayCall(Role::kMetadata, static_cast<Method>(63)));
}

TEST_CASE("a server refuses who has no good certificate, counts and logs it") {
  const Credential authority = NewAuthority();
  const Member server_files(authority, kServer);
  const std::unique_ptr<Server> server = Serve(server_files.Load(&kHalfAnHourLater));
  const Identity caller{kTestCluster, "az-a", Role::kMetadata, 1};
  const auto refuse = [&](const SecurityPtr& security, const std::string& why) {
    const CapturedLog log;
    const uint64_t before = Refused("certificate");
    const absl::Status answer = CallOnce(*server, security, Method::kMetadataStatus);
    INFO(answer.ToString());
    CHECK(answer.code() == absl::StatusCode::kPermissionDenied);
    CHECK(answer.message().find(why) != std::string::npos);
    CHECK(Refused("certificate") > before);
    // Only some lines a second get there, and earlier refusals may have had them.
    Await(
        [&] {
          (void)CallOnce(*server, security, Method::kMetadataStatus);
          return log.Has("common.calls.refused peer=");
        },
        {.max_pause_ms = 100});
    CHECK(log.Has("ipv4:127.0.0.1:"));
  };
  CHECK(CallOnce(*server, Member(authority, caller).Load(), Method::kMetadataStatus).ok());
  refuse(NewHost(authority, tls::TokenOf(authority)), "certificate is only a join token's");

  Member late(authority, caller);
  late.Write(authority, caller, SystemClock::Get()->WallMs() / 1000 + 600);
  const SecurityPtr expired = late.Load();
  refuse(expired, "certificate expired on");
}

TEST_CASE("who has no certificate of the authority does not get past the handshake") {
  const Credential authority = NewAuthority();
  const Member server_files(authority, kServer);
  const std::unique_ptr<Server> server = Serve(server_files.Load());
  const auto refuse = [&](const SecurityPtr& security, const std::string& why) {
    const CapturedLog log;
    const uint64_t before = Refused("certificate");
    // Only some lines a second get there, and earlier refusals may have had them.
    Await(
        [&] {
          // PERMISSION_DENIED would be the answer to a call that was read.
          REQUIRE(absl::IsUnavailable(CallOnce(*server, security, Method::kEnrol)));
          return log.Has("the caller's certificate " + why) &&
                 log.Has("common.calls.left_without_call peer=\"127.0.0.1 port");
        },
        {.max_pause_ms = 100});
    CHECK(Refused("certificate") > before);
  };
  CHECK(absl::IsPermissionDenied(
      CallOnce(*server, NewHost(authority, tls::TokenOf(authority)), Method::kMetadataStatus)));
  refuse(NewHost(authority, {}), "is missing");
  refuse(NewHost(authority, tls::TokenOf(NewAuthority())), "was issued by another authority");
  refuse(NewHost(authority, tls::TokenOf(authority, "0a", tls::InAnHour() - 7'200)), "expired on");

  // It believes the server, so that the server is the one that refuses.
  const Credential theirs = NewAuthority();
  const Member foreign(theirs, {kTestCluster, "az-a", Role::kMetadata, 1});
  REQUIRE(
      WriteFileDurably(foreign.files().authority, authority.certificate + theirs.certificate).ok());
  refuse(foreign.Load(), "was issued by another authority");
}

TEST_CASE("a channel that was refused gets through once its certificate is renewed") {
  const Credential authority = NewAuthority();
  const Member server_files(authority, kServer);
  const std::unique_ptr<Server> server = Serve(server_files.Load(&kHalfAnHourLater));
  const Identity caller{kTestCluster, "az-a", Role::kMetadata, 1};
  Member late(authority, caller);
  late.Write(authority, caller, SystemClock::Get()->WallMs() / 1000 + 600);
  const SecurityPtr security = late.Load();
  const auto channel = MakeChannel(AddressOf(*server), nullptr, {security, Role::kMetadata, 2});
  CHECK_FALSE(CallOnce(*channel, Method::kMetadataExecute).ok());
  late.Write(authority, caller, tls::InAnHour());
  Await([&] { return CallOnce(*channel, Method::kMetadataExecute).ok(); }, {.max_pause_ms = 50});
}

TEST_CASE("a channel speaks to nobody but the node that it was made for") {
  const Credential authority = NewAuthority();
  const Member server_files(authority, kServer);
  const std::unique_ptr<Server> server = Serve(server_files.Load());
  const Member own(authority, {kTestCluster, "az-a", Role::kMetadata, 1});
  CHECK(CallOnce(*server, own.Load(), Method::kMetadataStatus, 2).ok());
  CHECK(CallOnce(*server, own.Load(), Method::kMetadataStatus, 0).ok());

  const auto refuse = [&](const SecurityPtr& security, Role role, NodeId node) {
    const CapturedLog log;
    const uint64_t before = Refused("server");
    const auto channel = MakeChannel(AddressOf(*server), nullptr, {security, role, node});
    CHECK(CallOnce(*channel, Method::kMetadataStatus).code() == absl::StatusCode::kUnavailable);
    CHECK(Refused("server") > before);
    // It tries again and again, and only some lines a second get there.
    Await([&] { return log.Has("common.calls.wrong_peer"); }, {.max_pause_ms = 50});
  };
  refuse(own.Load(), Role::kMetadata, 3);
  refuse(own.Load(), Role::kDataNode, 2);
  const Member foreign(NewAuthority(), {kTestCluster, "az-a", Role::kMetadata, 1});
  refuse(foreign.Load(), Role::kMetadata, 2);
  const Member elsewhere(authority, {std::string(16, 'd'), "az-a", Role::kMetadata, 1});
  refuse(elsewhere.Load(), Role::kMetadata, 2);
  refuse(SecurityOfNewHost(std::string(32, 'x'), tls::TokenOf(authority)), Role::kMetadata, 2);
}

TEST_CASE("clear text and TLS do not meet") {
  const Credential authority = NewAuthority();
  const Member files(authority, kServer);
  const std::unique_ptr<Server> secured = Serve(files.Load());
  const std::unique_ptr<Server> clear = Serve(nullptr);
  CHECK(CallOnce(*secured, nullptr, Method::kMetadataStatus).code() ==
        absl::StatusCode::kUnavailable);
  CHECK(CallOnce(*clear, files.Load(), Method::kMetadataStatus).code() ==
        absl::StatusCode::kUnavailable);
}

TEST_CASE("renewed files count for new connections without a restart") {
  const Credential before = NewAuthority();
  const Credential after = NewAuthority();
  Member server_files(before, kServer);
  const SecurityPtr server_security = server_files.Load();
  const std::unique_ptr<Server> server = Serve(server_security);
  // Most servers are callers too.
  const auto own_channel =
      MakeChannel(AddressOf(*server), nullptr, {server_security, Role::kMetadata, 2});
  CHECK(CallOnce(*own_channel, Method::kMetadataStatus).ok());
  const Member caller(after, {kTestCluster, "az-a", Role::kMetadata, 1});
  const SecurityPtr security = caller.Load();
  CHECK_FALSE(CallOnce(*server, security, Method::kMetadataStatus).ok());
  server_files.Write(after, kServer, tls::InAnHour());
  Await([&] { return CallOnce(*server, security, Method::kMetadataStatus).ok(); },
        {.max_pause_ms = 50});
  // The certificate that this connection has shown would not be accepted any more.
  CHECK(CallOnce(*own_channel, Method::kMetadataStatus).ok());
}

TEST_CASE("a file that was replaced by one that cannot be used changes nothing") {
  const Credential authority = NewAuthority();
  const Member files(authority, kServer);
  const Member foreign(NewAuthority(), kServer);
  const Member other(authority, {kTestCluster, "az-a", Role::kMetadata, 3});
  const std::unique_ptr<Server> server = Serve(files.Load());
  const Member caller(authority, {kTestCluster, "az-a", Role::kMetadata, 1});
  const SecurityPtr security = caller.Load();
  CapturedLog log;
  const std::vector<std::pair<std::string, std::string>> unusable = {
      {"", "holds no certificate"},  // it is being copied
      {ReadSmallFile(foreign.files().certificate).value(), "another authority"},
      {ReadSmallFile(files.files().authority).value(), "no private key"},
      {ReadSmallFile(other.files().certificate).value(), "the certificate of metadata 3"}};
  for (const auto& [text, why] : unusable) {
    REQUIRE(WriteFileDurably(files.files().certificate, text).ok());
    while (!log.Has(why)) {
      CHECK(CallOnce(*server, security, Method::kMetadataStatus) == absl::OkStatus());
    }
  }
}

TEST_CASE("a channel that is made while the only other one goes has its certificate") {
  const Credential authority = NewAuthority();
  const Member server_files(authority, kServer);
  const std::unique_ptr<Server> server = Serve(server_files.Load());
  const Member caller(authority, {kTestCluster, "az-a", Role::kMetadata, 1});
  constexpr int kMostUnlocks = 40;  // gRPC 1.51 gives the certificate up at about the 28th
  int interruptions = 0;
  for (int unlocks = 1; unlocks <= kMostUnlocks; ++unlocks) {
    const ExpectedPeer peer{caller.Load(), Role::kMetadata, 2, Method::kMetadataStatus};
    auto other = MakeChannel(AddressOf(*server), nullptr, peer);
    REQUIRE(CallOnce(*other, Method::kMetadataStatus) == absl::OkStatus());
    // The polling thread lets go of the channel meanwhile, so that this thread takes it apart.
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
    std::future<absl::Status> answer;
    const auto call = [&] {
      answer = std::async(std::launch::async, [&] {
        return CallOnce(*MakeChannel(AddressOf(*server), nullptr, peer), Method::kMetadataStatus);
      });
      answer.wait_for(std::chrono::milliseconds(100));  // it may need a lock of this thread
    };
    if (!InterruptAfterUnlock(
            unlocks, [&] { other = nullptr; }, call))
      continue;
    ++interruptions;
    const absl::Status status = answer.get();
    CAPTURE(unlocks);
    CHECK(status == absl::OkStatus());
  }
  CHECK(interruptions > 0);
}

TEST_CASE("files that do not fit together are refused in one line that names one") {
  const Credential authority = NewAuthority();
  const Member good(authority, kServer);
  const Member other(authority, kServer);
  const Member foreign(NewAuthority(), kServer);
  const auto refused = [](const SecurityFiles& files, const std::string& named,
                          const std::string& why) {
    const absl::Status status = LoadSecurity(files).status();
    INFO(status.ToString());
    CHECK(status.code() == absl::StatusCode::kFailedPrecondition);
    CHECK(status.message().find(named + ": ") != std::string::npos);
    CHECK(status.message().find(why) != std::string::npos);
  };
  const SecurityFiles files = good.files();
  refused({files.certificate, other.files().key, files.authority}, files.certificate,
          "is not for the key");
  refused({files.certificate, files.key, foreign.files().authority}, files.certificate,
          "another authority");
  refused({files.authority, files.key, files.authority}, files.authority, "is not for the key");
  refused({files.certificate, files.authority, files.authority}, files.authority, "no private key");
  refused({files.certificate, files.key, files.certificate}, files.certificate,
          "not a CA certificate");
  refused({"/nowhere", files.key, files.authority}, "/nowhere", "");
}

TEST_CASE("a caller learns that it is revoked from the details, and not from the text") {
  const auto [refusal, is_revoked] = GENERATE(table<absl::Status, bool>(
      {{MarkRevoked(absl::PermissionDeniedError("other words")), true},
       {absl::PermissionDeniedError("the caller's certificate is revoked (frontend 1)"), false},
       {absl::PermissionDeniedError("frontend 1 in az-revoked was removed from the cluster"),
        false}}));
  const std::unique_ptr<Server> server = MakeServer(nullptr);
  server->Register(Method::kRenewCertificate,
                   [refusal = refusal](const Message&, ReplyCallback reply) { reply(refusal); });
  REQUIRE(server->Start("127.0.0.1:0").ok());
  const absl::Status heard = CallOnce(*server, nullptr, Method::kRenewCertificate);
  CHECK(heard.message() == refusal.message());
  CHECK(IsRevokedCertificate(heard) == is_revoked);
}

TEST_CASE("a node that has taken another one's address is spared the handshakes", "[hosts]") {
  const Credential authority = NewAuthority();
  const Member server_files(authority, kServer);
  const Member caller_files(authority, {kTestCluster, "az-a", Role::kFrontend, 1});
  const SecurityPtr calling = caller_files.Load();
  const std::unique_ptr<Server> server = Serve(server_files.Load());
  const metrics::Counter& handshakes = metrics::GetCounter(
      "openefs_peer_refused_total", "RPCs and connections refused because of the peer's identity",
      {{"why", "server"}});
  const uint64_t before = handshakes.Value();
  const auto channel = MakeChannel(AddressOf(*server), nullptr, {calling, Role::kMetadata, 1});
  Await([&] { return handshakes.Value() > before; });
  SECTION("while the former node is a member") {}
  SECTION("once it is revoked") { calling->revocations().Add({{Role::kMetadata, 1}}); }
  std::this_thread::sleep_for(std::chrono::milliseconds(2'500));
  CHECK(handshakes.Value() - before <= 3);
}

TEST_CASE("a revoked peer loses its open connection and gets no new one", "[hosts]") {
  const Credential authority = NewAuthority();
  const Member server_files(authority, kServer);
  const Member caller_files(authority, {kTestCluster, "az-a", Role::kFrontend, 1});
  const Member other_files(authority, {kTestCluster, "az-a", Role::kFrontend, 2});
  const SecurityPtr serving = server_files.Load();
  const SecurityPtr calling = caller_files.Load();
  const std::unique_ptr<Server> server = Serve(serving);
  const auto channel = MakeChannel(AddressOf(*server), nullptr, {calling, Role::kMetadata, 2});
  const auto other =
      MakeChannel(AddressOf(*server), nullptr, {other_files.Load(), Role::kMetadata, 2});
  Await([&] { return channel->IsUp() && other->IsUp(); });
  REQUIRE(CallOnce(*channel, Method::kMetadataExecute).ok());

  SECTION("the caller") { serving->revocations().Add({{Role::kFrontend, 1}}); }
  SECTION("the server") { calling->revocations().Add({{Role::kMetadata, 2}}); }
  CHECK_FALSE(CallOnce(*channel, Method::kMetadataExecute).ok());
  CHECK_FALSE(CallOnce(*channel, Method::kRenewCertificate).ok());
  Await([&] { return server->streams() == 1; });
  absl::Status anew;
  Await([&] {
    anew = CallOnce(*server, calling, Method::kMetadataStatus);
    REQUIRE_FALSE(anew.ok());
    return anew.message().find("is revoked") != std::string::npos;
  });
  CHECK(IsRevokedCertificate(anew) == serving->revocations().Contains({Role::kFrontend, 1}));
  CHECK(CallOnce(*other, Method::kMetadataExecute).ok());
}

}  // namespace openefs::calls
