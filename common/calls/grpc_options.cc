#include "common/calls/grpc_options.h"

#include <grpc/grpc.h>
#include <grpc/support/log.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/support/channel_arguments.h>
#include <openssl/crypto.h>

#include <mutex>
#include <string_view>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "absl/synchronization/mutex.h"
#include "common/calls/frame.h"
#include "common/calls/security.h"
#include "common/host_port.h"
#include "common/log.h"

namespace openefs::calls {
namespace {

// A peer that is cut off is noticed after the two together, about 5 s.
constexpr int kKeepaliveMs = 2'000;
constexpr int kKeepaliveTimeoutMs = 3'000;
// A server pings this much later and waits this much less. Its client's ping then comes first and
// restarts its timer, so an idle connection carries one ping instead of two.
constexpr int kServerPingLagMs = 250;
// The pause between attempts to connect stays below half a second, so a process that comes back is
// found soon.
constexpr int kFirstPauseMs = 50;
constexpr int kLastPauseMs = 500;
constexpr int kResolveMs = 1'000;
// Both ends give a handshake so long. A server works on all its handshakes in turns, so callers
// that give up on an overloaded one keep it busy with new ones, and none ever ends. An unreachable
// host does not take this long: gRPC sets TCP_USER_TIMEOUT to the keepalive timeout.
constexpr int kHandshakeMs = 30'000;
// A connection that nothing is asked on is closed. Roles have a stream all the time, so it is a
// stranger's, who could open others until this process can open no file.
constexpr int kUnusedMs = 10'000;
// A role has one stream and a few unary calls under way. Further calls wait at the caller.
constexpr int kCallsOfConnection = 64;
// How far a stream's sender may be ahead of its receiver at first: a few blobs.
constexpr int kLookAheadBytes = 4 << 20;
// Only gRPC's estimate of the bandwidth widens the window of a whole connection, which is 64 KiB
// without it. Every fragment would then wait for a round trip after its first 64 KiB, and a polling
// thread would have to encrypt the rest.
constexpr int kEstimateBandwidth = 1;
// A frame of HTTP/2: a blob in one, where 16 KiB, which is what a peer may send unless told
// otherwise, makes 64 of it.
constexpr int kHttp2FrameBytes = 1 << 20;

// At the end of main OpenSSL would throw away what it needs, while polling threads still encrypt
// for connections that are open: the process crashed there now and then. This has to come before
// anything else that is asked of OpenSSL, so before main.
[[maybe_unused]] const int openssl_outlives_main =
    OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);

// What gRPC says repeats what callers are told as statuses, except just before it aborts.
void LogFromGrpc(gpr_log_func_args* args) {
  const bool aborts = std::string_view(args->message).starts_with("assertion failed");
  Log(aborts ? LogLevel::kError : LogLevel::kDebug, "common.grpc",
      {{"at", args->file}, {"line", args->line}, {"text", args->message}});
}

void Prepare() {
  static std::once_flag once;
  std::call_once(once, [] {
    gpr_set_log_function(&LogFromGrpc);
    // Debian's Abseil is built to look for deadlocks at every lock that gRPC takes.
    absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
  });
}

}  // namespace

// A list has one address family, so IPv4 addresses are mapped into IPv6.
std::string GrpcTarget(const std::vector<std::string>& hosts, const std::string& port) {
  if (hosts.size() == 1) return JoinHostPort(hosts.front(), port);
  const auto print = [&](std::string* out, const std::string& host) {
    *out += JoinHostPort(absl::StrContains(host, ':') ? host : "::ffff:" + host, port);
  };
  return "ipv6:" + absl::StrJoin(hosts, ",", print);
}

std::shared_ptr<grpc::Channel> MakeGrpcChannel(const std::string& address, const ExpectedPeer& peer,
                                               std::function<void()> on_met,
                                               std::function<void()> on_other) {
  Prepare();
  grpc::ChannelArguments args;
  args.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, kKeepaliveMs);
  args.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kKeepaliveTimeoutMs);
  args.SetInt(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1);
  args.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
  args.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, kFirstPauseMs);
  args.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, kLastPauseMs);
  args.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, kHandshakeMs);
  args.SetInt(GRPC_ARG_DNS_MIN_TIME_BETWEEN_RESOLUTIONS_MS, kResolveMs);
  args.SetInt(GRPC_ARG_MAX_RECEIVE_MESSAGE_LENGTH, kMaxBatchBytes);
  args.SetInt(GRPC_ARG_MAX_SEND_MESSAGE_LENGTH, kMaxBatchBytes);
  args.SetInt(GRPC_ARG_HTTP2_STREAM_LOOKAHEAD_BYTES, kLookAheadBytes);
  args.SetInt(GRPC_ARG_HTTP2_BDP_PROBE, kEstimateBandwidth);
  args.SetInt(GRPC_ARG_HTTP2_MAX_FRAME_SIZE, kHttp2FrameBytes);
  args.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);  // roles speak to each other directly
  args.SetInt(GRPC_ARG_ENABLE_RETRIES, 0);     // callers decide what may be repeated
  args.SetInt(GRPC_ARG_SERVICE_CONFIG_DISABLE_RESOLUTION, 1);
  args.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);  // a channel's pauses are its own
  return grpc::CreateCustomChannel(
      address,
      peer.security == nullptr ? grpc::InsecureChannelCredentials()
                               : peer.security->ForChannel(address, peer.role, peer.node_id,
                                                           std::move(on_met), std::move(on_other)),
      args);
}

void ConfigureServer(grpc::ServerBuilder& builder) {
  Prepare();
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIME_MS, kKeepaliveMs + kServerPingLagMs);
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kKeepaliveTimeoutMs - kServerPingLagMs);
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1);
  builder.AddChannelArgument(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
  builder.AddChannelArgument(GRPC_ARG_HTTP2_MIN_RECV_PING_INTERVAL_WITHOUT_DATA_MS,
                             kKeepaliveMs / 4);
  builder.AddChannelArgument(GRPC_ARG_HTTP2_MAX_PING_STRIKES, 0);
  builder.AddChannelArgument(GRPC_ARG_HTTP2_STREAM_LOOKAHEAD_BYTES, kLookAheadBytes);
  builder.AddChannelArgument(GRPC_ARG_HTTP2_BDP_PROBE, kEstimateBandwidth);
  builder.AddChannelArgument(GRPC_ARG_HTTP2_MAX_FRAME_SIZE, kHttp2FrameBytes);
  builder.AddChannelArgument(GRPC_ARG_MAX_CONCURRENT_STREAMS, kCallsOfConnection);
  builder.AddChannelArgument(GRPC_ARG_SERVER_HANDSHAKE_TIMEOUT_MS, kHandshakeMs);
  builder.AddChannelArgument(GRPC_ARG_MAX_CONNECTION_IDLE_MS, kUnusedMs);
  // Roles compress nothing, and what others send may be a thousand times as large when it is read.
  builder.SetCompressionAlgorithmSupportStatus(GRPC_COMPRESS_DEFLATE, false);
  builder.SetCompressionAlgorithmSupportStatus(GRPC_COMPRESS_GZIP, false);
  builder.SetMaxReceiveMessageSize(kMaxBatchBytes);
  builder.SetMaxSendMessageSize(kMaxBatchBytes);
}

}  // namespace openefs::calls
