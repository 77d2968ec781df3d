#include "common/calls/revocation_list.h"

#include <optional>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"

namespace openefs::calls {

std::string FormatNodeName(NodeName node) {
  return absl::StrCat(RoleName(node.first), "/", node.second);
}

absl::StatusOr<NodeName> ParseNodeName(const std::string& text) {
  const std::pair<std::string, std::string> parts = absl::StrSplit(text, absl::MaxSplits('/', 1));
  const std::optional<Role> role = FindRole(parts.first);
  NodeId id = 0;
  if (role && absl::SimpleAtoi(parts.second, &id) && id != 0) return NodeName{*role, id};
  return absl::InvalidArgumentError(
      absl::StrCat("\"", text, "\" is not ROLE/ID, such as frontend/3"));
}

std::string FormatNodeNames(const NodeNames& nodes) {
  return absl::StrJoin(nodes, " ",
                       [](std::string* out, NodeName node) { *out += FormatNodeName(node); });
}

absl::StatusOr<NodeNames> ParseNodeNames(const std::string& text) {
  NodeNames nodes;
  for (const absl::string_view word : absl::StrSplit(text, ' ', absl::SkipEmpty())) {
    const absl::StatusOr<NodeName> node = ParseNodeName(std::string(word));
    if (!node.ok()) return node.status();
    nodes.insert(*node);
  }
  return nodes;
}

bool RevocationList::Contains(NodeName node) const {
  MutexLock lock(mu_);
  return nodes_.contains(node);
}

NodeNames RevocationList::nodes() const {
  MutexLock lock(mu_);
  return nodes_;
}

void RevocationList::Add(const NodeNames& nodes) {
  std::vector<std::weak_ptr<Listener>> listeners;
  {
    MutexLock lock(mu_);
    const size_t before = nodes_.size();
    nodes_.insert(nodes.begin(), nodes.end());
    if (nodes_.size() > before) listeners = listeners_;
  }
  for (const auto& each : listeners) {
    if (const auto listener = each.lock()) listener->OnRevocation();
  }
}

void RevocationList::Subscribe(std::weak_ptr<Listener> listener) {
  MutexLock lock(mu_);
  std::erase_if(listeners_, [](const auto& each) { return each.expired(); });
  listeners_.push_back(std::move(listener));
}

}  // namespace openefs::calls
