#include "server/relay/relay.h"

#include <sys/prctl.h>

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/address_v4.hpp>
#include <boost/asio/post.hpp>
#include <future>
#include <map>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/log.h"
#include "common/periodic_worker.h"
#include "common/random.h"
#include "common/resource_limits.h"
#include "common/return_if_error.h"
#include "common/text.h"
#include "server/relay/listener.h"
#include "server/relay/router.h"
#include "server/relay/state_directory.h"
#include "server/rpc/io_pool.h"

namespace openefs::relay {
namespace {

// One thread encrypts about as fast as a network of 10 Gbit/s carries.
constexpr unsigned kMaxRelayThreads = 4;
constexpr int64_t kUpkeepMs = 1'000;
// A mount that the last process had prepared may still be on its way.
constexpr int64_t kGraceAfterRestartMs = 60'000;
constexpr size_t kMaxTunnelNameBytes = 1'024;

// Among 8 million, so that two relays of a host need not agree, and no kernel client that outlives
// its tunnel meets another one.
std::string RandomEntranceAddress() {
  constexpr uint32_t kFirst = 0x7f80'0001;  // 127.128.0.1
  constexpr uint32_t kCount = (1 << 23) - 2;
  const auto offset = static_cast<uint32_t>(SystemRandom::Get()->Next64() % kCount);
  return boost::asio::ip::address_v4(kFirst + offset).to_string();
}

// A line reads "v4 7f800001  12b   1 host". The file is missing until the NFS module is loaded.
bool KernelMayUse(const absl::StatusOr<std::string>& servers, const Entrance& entrance) {
  if (!servers.ok()) return !absl::IsNotFound(servers.status());
  boost::system::error_code malformed;  // then it is 0.0.0.0, which nobody mounts
  const uint32_t address = boost::asio::ip::make_address_v4(entrance.address, malformed).to_uint();
  return absl::StrContains(*servers, absl::StrCat(" ", absl::Hex(address, absl::kZeroPad8), " "));
}

// Otherwise an allocation of this thread could wait for dirty pages that only it can write back.
void MarkAsIoFlusher() {
  if (::prctl(PR_SET_IO_FLUSHER, 1, 0, 0, 0) == 0) return;
  Log(LogLevel::kWarning, "relay.no_io_flusher",
      {{"why", "without CAP_SYS_RESOURCE and Linux 5.6, mounts may stall when memory is short"}});
}

absl::Status VerdictOnNewMount(const Route& route) {
  return route.objection.empty() ? route.admission : absl::FailedPreconditionError(route.objection);
}

class RelayImpl final : public Relay {
 public:
  RelayImpl(RelayOptions options, std::unique_ptr<StateDirectory> state)
      : options_(std::move(options)), state_(std::move(state)), router_(options_.timing) {}

  absl::Status Resume() {
    for (size_t i = 0; i < io_.size(); ++i) boost::asio::post(io_.at(i), MarkAsIoFlusher);
    OPENEFS_RETURN_IF_ERROR(FollowCluster());
    OPENEFS_ASSIGN_OR_RETURN(const std::vector<Tunnel> tunnels, state_->Load());
    MutexLock lock(mu_);
    for (const Tunnel& tunnel : tunnels) {
      entries_[tunnel.name] = {tunnel, NowMs() + kGraceAfterRestartMs};
    }
    ListenAgain();
    Log(LogLevel::kInfo, "relay.started", {{"tunnels", tunnels.size()}});
    upkeep_.Start("relay", kUpkeepMs, [this] { return Upkeep(); });
    return absl::OkStatus();
  }

  absl::Status Check(const Target& target) override {
    OPENEFS_RETURN_IF_ERROR(Validate(target));
    Reload();  // whoever has just corrected the settings expects them to count
    const auto verdict = std::make_shared<std::promise<absl::Status>>();
    std::future<absl::Status> awaited = verdict->get_future();
    boost::asio::co_spawn(
        io_.at(0), router_.Dial(target),
        [verdict](const std::exception_ptr& /*no_memory*/, const absl::StatusOr<Route>& route) {
          verdict->set_value(route.ok() ? VerdictOnNewMount(*route) : route.status());
        });
    return awaited.get();
  }

  absl::StatusOr<Entrance> Open(const std::string& name, const Target& target) override {
    OPENEFS_RETURN_IF_ERROR(Validate(target));
    if (name.size() > kMaxTunnelNameBytes || !IsValidUtf8(name) || name.find('\0') != name.npos) {
      return absl::InvalidArgumentError("a tunnel's name must be UTF-8 text of at most 1 KiB");
    }
    MutexLock lock(mu_);
    const auto known = entries_.find(name);
    if (known == entries_.end()) return Add(name, target);
    Entry& entry = known->second;
    if (entry.tunnel.target != target) {
      return absl::AlreadyExistsError(absl::StrCat("the tunnel ", name, " has another target, in ",
                                                   entry.tunnel.target.file_system));
    }
    if (entry.listener == nullptr) OPENEFS_RETURN_IF_ERROR(Listen(entry));
    OPENEFS_RETURN_IF_ERROR(SetReleased(entry, false));
    return entry.tunnel.entrance;
  }

  absl::Status Release(const std::string& name, int64_t grace_ms) override {
    MutexLock lock(mu_);
    const auto known = entries_.find(name);
    if (known == entries_.end()) return absl::OkStatus();
    OPENEFS_RETURN_IF_ERROR(SetReleased(known->second, true));
    known->second.kept_until_ms = NowMs() + grace_ms;
    EndUnused();
    return absl::OkStatus();
  }

  std::vector<Tunnel> Tunnels() const override {
    MutexLock lock(mu_);
    std::vector<Tunnel> tunnels;
    for (const auto& [name, entry] : entries_) tunnels.push_back(entry.tunnel);
    return tunnels;
  }

 private:
  struct Entry {
    Tunnel tunnel;
    int64_t kept_until_ms = 0;
    std::unique_ptr<Listener> listener = nullptr;  // null: its entrance is taken, for now
    bool has_logged = false;                       // that this is so
  };

  static int64_t NowMs() { return SystemClock::Get()->MonotonicMs(); }

  absl::Status FollowCluster() {
    OPENEFS_ASSIGN_OR_RETURN(const Cluster cluster, options_.load_cluster());
    return router_.Follow(cluster, io_.at(0).get_executor());
  }

  void Reload() {
    MutexLock lock(reload_mu_);
    const absl::Status followed = FollowCluster();
    if (std::exchange(last_followed_, followed) != followed && !followed.ok()) {
      Log(LogLevel::kWarning, "relay.settings_not_reloaded",
          {{"error", std::string(followed.message())}});
    }
  }

  int64_t Upkeep() {
    Reload();
    MutexLock lock(mu_);
    EndUnused();
    ListenAgain();
    return kUpkeepMs;
  }

  absl::StatusOr<Entrance> Add(const std::string& name, const Target& target)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    Entry entry{{name, target, {RandomEntranceAddress(), options_.port}}};
    const auto has_address = [&entry](const auto& other) {
      return other.second.tunnel.entrance.address == entry.tunnel.entrance.address;
    };
    while (std::ranges::any_of(entries_, has_address)) {
      entry.tunnel.entrance.address = RandomEntranceAddress();
    }
    OPENEFS_RETURN_IF_ERROR(Listen(entry));
    OPENEFS_RETURN_IF_ERROR(state_->Save(entry.tunnel));
    return (entries_[name] = std::move(entry)).tunnel.entrance;
  }

  absl::Status Listen(Entry& entry) {
    OPENEFS_ASSIGN_OR_RETURN(
        entry.listener,
        Listener::Start(entry.tunnel, options_.privileged_sources_only, &io_, &router_));
    entry.tunnel.entrance.port = entry.listener->port();
    return absl::OkStatus();
  }

  void ListenAgain() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    for (auto& [name, entry] : entries_) {
      const absl::Status listens = entry.listener == nullptr ? Listen(entry) : absl::OkStatus();
      if (listens.ok() || std::exchange(entry.has_logged, true)) continue;
      Log(LogLevel::kError, "relay.cannot_listen",
          {{"tunnel", name}, {"error", std::string(listens.message())}});
    }
  }

  absl::Status SetReleased(Entry& entry, bool released) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    if (entry.tunnel.released == released) return absl::OkStatus();
    Tunnel changed = entry.tunnel;
    changed.released = released;
    OPENEFS_RETURN_IF_ERROR(state_->Save(changed));
    entry.tunnel = changed;
    return absl::OkStatus();
  }

  // A record that cannot be removed is tried again.
  void EndUnused() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    const auto is_idle = [now_ms = NowMs()](const auto& named) {
      const Entry& entry = named.second;
      return entry.tunnel.released && now_ms >= entry.kept_until_ms &&
             (entry.listener == nullptr || !entry.listener->HasLinks());
    };
    if (std::ranges::none_of(entries_, is_idle)) return;
    const absl::StatusOr<std::string> servers = ReadSmallFile(options_.kernel_servers_file);
    std::erase_if(entries_, [&](const auto& named) {
      const Tunnel& tunnel = named.second.tunnel;
      return is_idle(named) && !KernelMayUse(servers, tunnel.entrance) &&
             state_->Remove(tunnel).ok();
    });
  }

  // Destroyed from the bottom: listeners need the threads, links the router, and the lock goes
  // last.
  const RelayOptions options_;
  const std::unique_ptr<StateDirectory> state_;
  Router router_;
  rpc::IoPool io_{std::min(UsableProcessors(), kMaxRelayThreads)};
  mutable Mutex mu_;
  std::map<std::string, Entry> entries_ ABSL_GUARDED_BY(mu_);
  Mutex reload_mu_;
  absl::Status last_followed_ ABSL_GUARDED_BY(reload_mu_);
  PeriodicWorker upkeep_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<Relay>> Relay::Start(RelayOptions options) {
  OPENEFS_ASSIGN_OR_RETURN(auto state, StateDirectory::Lock(options.state_dir));
  auto relay = std::make_unique<RelayImpl>(std::move(options), std::move(state));
  OPENEFS_RETURN_IF_ERROR(relay->Resume());
  return relay;
}

}  // namespace openefs::relay
