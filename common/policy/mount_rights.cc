#include "common/policy/mount_rights.h"

#include <utility>

#include "common/policy/actions.h"

namespace openefs::policy {

namespace {

// "mount, write: allowed by ...; root: denied by ...": most often one statement decides all.
class Reasons {
 public:
  void Add(const std::string& right, const std::string& why) {
    if (why == last_) {
      rights_ += ", " + right;
      return;
    }
    text_ = Text();
    rights_ = right;
    last_ = why;
  }
  std::string Text() const {
    if (rights_.empty()) return "";
    return text_ + (text_.empty() ? "" : "; ") + rights_ + ": " + last_;
  }

 private:
  std::string text_;  // without the last reason and its rights
  std::string rights_;
  std::string last_;
};

// Either policy may deny it, but only the key's can allow it.
Decision DecideTunnel(Request mount, const Policy& identity, Request at_source,
                      const Policy& file_system) {
  mount.action = kClientTunnel;
  at_source.action = kClientTunnel;
  const Decision both = Decide(mount, identity, at_source, file_system);
  return both.explicit_deny ? both : Decide(mount, identity, Policy());
}

}  // namespace

MountRights DecideMount(Request mount, const Policy& identity, const Policy& file_system) {
  Request at_source = mount;
  return DecideMount(std::move(mount), identity, std::move(at_source), file_system);
}

MountRights DecideMount(Request mount, const Policy& identity, Request at_source,
                        const Policy& file_system) {
  if (mount.via_tunnel) {
    const Decision tunnel = DecideTunnel(mount, identity, at_source, file_system);
    if (!tunnel.allowed) return {.reason = std::string(kClientTunnel) + ": " + tunnel.reason};
  }
  MountRights rights;
  Reasons reasons;
  const auto decide = [&](const char* action, const char* name) {
    mount.action = action;
    at_source.action = action;
    const Decision decision = Decide(mount, identity, at_source, file_system);
    reasons.Add(name, decision.reason);
    return decision.allowed;
  };
  rights.mount = decide(kClientMount, "mount");
  rights.write = rights.mount && decide(kClientWrite, "write");
  rights.root = rights.mount && decide(kClientRootAccess, "root");
  rights.reason = reasons.Text();
  return rights;
}

}  // namespace openefs::policy
