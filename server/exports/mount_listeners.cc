#include "server/exports/mount_listeners.h"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/address.hpp>
#include <boost/asio/ip/udp.hpp>

#include "absl/status/status.h"
#include "common/log.h"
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

void MountListeners::Leave(const std::string& key) {
  waiting_.erase(key);
  std::string address;
  {
    MutexLock lock(mu_);
    const auto served = served_.find(key);
    if (served == served_.end()) return;
    address = served->second.address();
    served_.erase(served);
  }
  server_->RemoveAddress(address);
  Log(LogLevel::kInfo, "server.mount_target_gone", {{"address", address}});
}

std::map<std::string, std::vector<std::string>> MountListeners::Addresses() const {
  std::map<std::string, std::vector<std::string>> addresses;
  MutexLock lock(mu_);
  for (const auto& [key, target] : served_) addresses[target.zone()].push_back(target.address());
  return addresses;
}

std::set<std::string> MountListeners::NewAddresses(
    const std::set<std::string>& except_zones) const {
  std::set<std::string> addresses;
  MutexLock lock(mu_);
  for (const auto& [key, target] : served_) {
    if (target.state() == pb::EFS_CREATING && !except_zones.contains(target.zone()))
      addresses.insert(target.address());
  }
  return addresses;
}

MountListeners::Outcome MountListeners::Serve(const metadata::Record& record) {
  pb::EfsMountTarget target;
  if (!target.ParseFromString(record.value)) return Outcome::kElsewhere;
  const absl::Status listens = server_->AddAddress(target.address());
  if (absl::IsNotFound(listens)) return Outcome::kElsewhere;
  if (!listens.ok()) {
    if (!waiting_.contains(record.key)) {
      Log(LogLevel::kWarning, "server.mount_target_failed",
          {{"mount_target", target.id()}, {"status", listens.ToString()}});
    }
    return Outcome::kAgain;
  }
  if (NoteServed(record.key, target)) {
    Log(LogLevel::kInfo, "server.mount_target",
        {{"mount_target", target.id()}, {"address", target.address()}});
  }
  return target.state() == pb::EFS_CREATING ? SayAvailable(record, std::move(target))
                                            : Outcome::kServed;
}

// False: that is known.
bool MountListeners::NoteServed(const std::string& key, const pb::EfsMountTarget& target) {
  MutexLock lock(mu_);
  return served_.insert_or_assign(key, target).second;
}

MountListeners::Outcome MountListeners::SayAvailable(const metadata::Record& record,
                                                     pb::EfsMountTarget target) {
  // Another front-end may have got the address, and says so.
  const bool here = behind_balancer_ || HostHas(target.address());
  if (!here || ++said_ > kMaxSaid) return Outcome::kAgain;
  target.set_state(pb::EFS_AVAILABLE);
  const auto said =
      store_.Change(metadata::RecordChange().Replace(record, target.SerializeAsString()));
  // If somebody else has changed the record meanwhile, the next answer has the new one.
  return said.ok() ? Outcome::kServed : Outcome::kAgain;
}

}  // namespace openefs::nfs4
