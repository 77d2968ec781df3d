#include "server/exports/mount_listeners.h"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/address.hpp>
#include <boost/asio/ip/udp.hpp>

#include <algorithm>
#include "absl/status/status.h"
#include "common/log.h"
#include "metadata/client/mount_addresses.h"
#include "proto/efs_keys.h"

namespace openefs::nfs4 {
namespace {

// Until an address is tried again that another host has: it may come here when that one dies.
constexpr int64_t kElsewhereMs = 5'000;

// Records changed in one call of Take, a few milliseconds each: whoever calls has other things to
// do, too.
constexpr int kMaxSaid = 64;

bool HostHas(const std::string& address) {
  using boost::asio::ip::udp;
  boost::system::error_code error;
  const udp::endpoint any_port(boost::asio::ip::make_address(address, error), 0);
  boost::asio::io_context io;
  udp::socket probe(io);
  if (!error) probe.open(any_port.protocol(), error);
  if (!error) probe.bind(any_port, error);
  return !error;
}

// Of a mount target that is being created: those that no front-end has reported yet.
std::vector<std::string> AwaitedAddressesOf(const pb::EfsMountTarget& target) {
  std::vector<std::string> addresses = metadata::AddressesOf(target);
  for (const std::string& served : target.served_addresses()) std::erase(addresses, served);
  return addresses;
}

}  // namespace

void MountListeners::AddZone(const std::string& zone) {
  MutexLock lock(mu_);
  added_zones_.insert(zone);
}

void MountListeners::AdoptAddedZones(std::map<std::string, metadata::Record>* wanted) {
  MutexLock lock(mu_);
  for (const std::string& zone : added_zones_) {
    if (zones_.insert(zone).second) wanted->merge(foreign_[zone]);
  }
}

void MountListeners::Take(const std::vector<metadata::Record>& news) {
  std::map<std::string, metadata::Record> wanted;
  for (const metadata::Record& record : news) {
    if (record.key.starts_with(efs_keys::AllFileSystems())) NoteFileSystem(record);
    if (!record.key.starts_with(efs_keys::AllMountTargets())) continue;
    pb::EfsMountTarget target;
    const bool is_active = record.revision != 0 && target.ParseFromString(record.value) &&
                           target.state() != pb::EFS_DELETING && !target.address_rests();
    if (is_active) {
      (zones_.contains(target.zone()) ? wanted : foreign_[target.zone()])[record.key] = record;
    } else {
      for (auto& [zone, records] : foreign_) records.erase(record.key);
      Leave(record.key);  // before a new one may take its address
    }
  }
  AdoptAddedZones(&wanted);
  const int64_t now_ms = clock_->MonotonicMs();
  for (const auto& [key, waiting] : waiting_) {
    if (waiting.until_ms <= now_ms) wanted.emplace(key, waiting.record);
  }
  said_ = 0;
  for (const auto& [key, record] : wanted) {
    const Outcome outcome = Serve(record);
    if (outcome == Outcome::kServed) {
      waiting_.erase(key);
    } else {
      waiting_[key] = {record, outcome == Outcome::kElsewhere ? now_ms + kElsewhereMs : now_ms};
    }
  }
}

void MountListeners::NoteFileSystem(const metadata::Record& record) {
  pb::EfsFileSystem file_system;
  const bool exists = record.revision != 0 && file_system.ParseFromString(record.value);
  if (exists && (file_system.fs_id() == 0 || file_system.restoring())) {
    unfinished_.insert(record.key);
  } else {
    unfinished_.erase(record.key);
  }
}

void MountListeners::Leave(const std::string& key) {
  waiting_.erase(key);
  std::vector<std::string> addresses;
  {
    MutexLock lock(mu_);
    const auto served = served_.extract(key);
    if (served.empty()) return;
    addresses = metadata::AddressesOf(served.mapped());
  }
  for (const std::string& address : addresses) {
    server_->RemoveAddress(address);
    Log(LogLevel::kInfo, "server.mount_target_gone", {{"address", address}});
  }
}

std::map<std::string, std::vector<std::string>> MountListeners::Addresses() const {
  std::map<std::string, std::vector<std::string>> addresses;
  MutexLock lock(mu_);
  for (const auto& [key, target] : served_) {
    for (std::string& address : metadata::AddressesOf(target))
      addresses[target.zone()].push_back(std::move(address));
  }
  return addresses;
}

std::set<std::string> MountListeners::NewAddresses(const pb::EfsNetwork& network) const {
  std::set<std::string> addresses;
  MutexLock lock(mu_);
  for (const auto& [key, target] : served_) {
    if (target.state() != pb::EFS_CREATING) continue;
    const auto subnet =
        std::ranges::find(network.subnets(), target.zone(), &pb::EfsNetwork::Subnet::zone);
    for (const std::string& address : AwaitedAddressesOf(target)) {
      if (subnet == network.subnets().end() || !metadata::IsRouted(*subnet, FamilyOf(address)))
        addresses.insert(address);
    }
  }
  return addresses;
}

// Its two addresses may be on different hosts.
MountListeners::Outcome MountListeners::Serve(const metadata::Record& record) {
  pb::EfsMountTarget target;
  if (!target.ParseFromString(record.value)) return Outcome::kElsewhere;
  Outcome outcome = Outcome::kServed;
  std::vector<std::string> listening;
  for (const std::string& address : metadata::AddressesOf(target)) {
    const absl::Status listens = server_->AddAddress(address);
    if (listens.ok()) {
      listening.push_back(address);
      continue;
    }
    const bool has_failed = !absl::IsNotFound(listens);
    outcome = std::max(outcome, has_failed ? Outcome::kAgain : Outcome::kElsewhere);
    if (has_failed && !waiting_.contains(record.key)) {
      Log(LogLevel::kWarning, "server.mount_target_failed",
          {{"mount_target", target.id()}, {"status", listens.ToString()}});
    }
  }
  if (listening.empty()) return outcome;
  if (NoteServed(record.key, target)) {
    for (const std::string& address : listening)
      Log(LogLevel::kInfo, "server.mount_target",
          {{"mount_target", target.id()}, {"address", address}});
  }
  if (target.state() != pb::EFS_CREATING) return outcome;
  // Whoever waits for a mount target mounts it at once.
  if (unfinished_.contains(efs_keys::FileSystem(target.account(), target.file_system())))
    return Outcome::kAgain;
  return std::max(outcome, SayAvailable(record, std::move(target), listening));
}

// False: that is known.
bool MountListeners::NoteServed(const std::string& key, const pb::EfsMountTarget& target) {
  MutexLock lock(mu_);
  return served_.insert_or_assign(key, target).second;
}

MountListeners::Outcome MountListeners::SayAvailable(const metadata::Record& record,
                                                     pb::EfsMountTarget target,
                                                     const std::vector<std::string>& listening) {
  // Another front-end may have got an address, and says so.
  const std::vector<std::string> awaited = AwaitedAddressesOf(target);
  size_t here = 0;
  for (const std::string& address : awaited) {
    if (std::ranges::count(listening, address) == 0 || !(behind_balancer_ || HostHas(address)))
      continue;
    target.add_served_addresses(address);
    ++here;
  }
  if (here == 0 || ++said_ > kMaxSaid) return Outcome::kAgain;
  if (here == awaited.size()) {
    target.set_state(pb::EFS_AVAILABLE);
    target.clear_served_addresses();
  }
  const auto said =
      store_.Change(metadata::RecordChange().Replace(record, target.SerializeAsString()));
  // If somebody else has changed the record meanwhile, the next answer has the new one.
  return said.ok() ? Outcome::kServed : Outcome::kAgain;
}

}  // namespace openefs::nfs4
