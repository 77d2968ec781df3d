// An OPEN that a front-end answers itself leaves no result in the slot, so it is not exactly-once.
// These are the opens that may therefore stay until their client unmounts.
#pragma once

#include <set>
#include <string>

namespace openefs::sim {

class StrayOpens {
 public:
  // The reply may be lost, and the retransmission may have another outcome. By stateids' `other`.
  void Made(const std::string& open) { unreceived_.insert(open); }
  void Received(const std::string& open) { unreceived_.erase(open); }
  // The front-end has repeated its reply after the client had sent a copy elsewhere, which may run.
  void Doubled(const std::string& owner) { doubled_.insert(owner); }

  bool empty() const { return unreceived_.empty() && doubled_.empty(); }
  bool IsDoubled(const std::string& owner) const { return doubled_.contains(owner); }
  bool Has(const std::string& open, const std::string& owner) const {
    return unreceived_.contains(open) || IsDoubled(owner);
  }

 private:
  std::set<std::string> unreceived_;
  std::set<std::string> doubled_;
};

}  // namespace openefs::sim
