// Gives this host its part of the addresses of the zone's mount targets, and of the zones that
// it stands by for while they have no front-end.
//
//   heartbeat answered -> which front-ends there are -> whose each address is -> take, renew, give
//   up
//
// What it does not say again the kernel takes away (host_addresses.h), so nobody must be alive for
// that. Two hosts may have an address for some seconds; clients go where it was announced last, and
// any front-end may serve any of them.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "common/clock.h"
#include "proto/metadata.pb.h"
#include "server/exports/conflict_detector.h"
#include "server/exports/host_addresses.h"

namespace openefs::nfs4 {

// One thread.
class AddressKeeper {
 public:
  // From when another front-end holds an address until its clients are sent there, and again until
  // this host gives it up: a heartbeat and some, so that the other one has taken it by then.
  static constexpr int64_t kHandOverMs = 600;
  // The kernel's time to renew all addresses grows with their square. Beyond so many it delays the
  // heartbeats by much of their lease. Nothing enforces it, but status warns.
  static constexpr size_t kMostAddresses = 10'000;
  // Renewing a thousand IPv6 addresses takes 0.3 s, about as long as ten times as many of IPv4.
  static constexpr size_t kWeightOfIpv6 = 10;

  // Ends the connections that came to these addresses: once their requests are answered, or at
  // once. At once, it returns when they are closed.
  using EndConnections = std::function<void(const std::set<std::string>& addresses, bool at_once)>;

  // `self`: the front-end's id. `clock` outlives it.
  AddressKeeper(uint64_t self, std::unique_ptr<HostAddresses> host, EndConnections end,
                const Clock* clock)
      : self_(self), host_(std::move(host)), end_(std::move(end)), clock_(clock) {}

  // The system group has answered a heartbeat. `addresses`: of all mount targets of the zone, whose
  // connections are accepted here as soon as they come. `foreign`: the same for other zones.
  // Those in `unused` are taken only if no other machine has them.
  using AddressesByZone = std::map<std::string, std::vector<std::string>>;
  void Take(const pb::FrontEndsResult& answer, const std::vector<std::string>& addresses,
            const AddressesByZone& foreign = {}, const std::set<std::string>& unused = {});

  // Whether this host can be a holder of addresses now. Any thread.
  bool MayHold() const { return host_->IsReachable(); }

  // Of the addresses that this host should have, how many the kernel has taken away.
  size_t lapsed() const;
  // How often they have lapsed in a row, if they keep doing so. Otherwise 0.
  uint32_t repeated_lapses() const;

  size_t held() const { return held_.size(); }
  // What counts towards kMostAddresses.
  size_t weight() const;
  std::vector<std::string> conflicts() const { return detector_.conflicts(); }
  // When nobody is served any more.
  void DropAll();

 private:
  struct Holding {
    int64_t taken_ms = 0;
    int64_t other_since_ms = 0;  // since when another one is to hold it; 0: it is ours
  };

  bool HasLapsed(int64_t now_ms) const;
  void NoticeLapse(int64_t now_ms);
  void Divide(const pb::FrontEndsResult& answer, const std::vector<std::string>& addresses,
              const AddressesByZone& foreign, const std::set<std::string>& unused, int64_t now_ms);
  void NoteOrphanedZones(const pb::FrontEndsResult& answer);
  void HandOver(int64_t now_ms);
  void Renew(int64_t now_ms);

  // Constant.
  const uint64_t self_;
  const std::unique_ptr<HostAddresses> host_;
  const EndConnections end_;
  const Clock* const clock_;

  std::map<std::string, Holding> held_;  // by address
  // Those that the kernel has taken away because nobody answered. Connections go on if they come
  // back.
  std::set<std::string> lapsed_;
  int64_t renewed_ms_ = 0;
  int64_t lapse_ms_ = 0;  // when the last one was noticed
  uint32_t lapses_in_row_ = 0;
  ConflictDetector detector_;
  std::map<std::string, std::vector<uint64_t>> standbys_;  // by orphaned zone
};

}  // namespace openefs::nfs4
