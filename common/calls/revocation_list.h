// The nodes whose certificates this process refuses. A node is revoked rather than a serial number,
// because its certificate may have been renewed any number of times. The list only grows, so copies
// are merged by union and a stale copy does no harm.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "common/ids.h"
#include "common/mutex.h"
#include "common/role.h"

namespace openefs::calls {

using NodeName = std::pair<Role, NodeId>;
using NodeNames = std::set<NodeName>;

// "frontend/3", as a certificate's SPIFFE id ends. INVALID_ARGUMENT for any other text.
std::string FormatNodeName(NodeName node);
absl::StatusOr<NodeName> ParseNodeName(const std::string& text);

// Names separated by spaces.
std::string FormatNodeNames(const NodeNames& nodes);
absl::StatusOr<NodeNames> ParseNodeNames(const std::string& text);

// Thread-safe.
class RevocationList {
 public:
  class Listener {
   public:
    virtual ~Listener() = default;
    // Called after the list has grown, without its lock.
    virtual void OnRevocation() = 0;
  };

  bool Contains(NodeName node) const;
  NodeNames nodes() const;
  void Add(const NodeNames& nodes);
  void Subscribe(std::weak_ptr<Listener> listener);

 private:
  mutable Mutex mu_;
  NodeNames nodes_ ABSL_GUARDED_BY(mu_);
  std::vector<std::weak_ptr<Listener>> listeners_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::calls
