#include "common/tls/identity.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/hex.h"

namespace openefs::tls {
namespace {

constexpr absl::string_view kScheme = "spiffe://";
constexpr size_t kClusterIdBytes = 16;

// What a segment of a SPIFFE id's path may be (SPIFFE-ID 2.2).
bool IsSegment(std::string_view text) {
  const bool known = std::all_of(text.begin(), text.end(), [](unsigned char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
           c == '-' || c == '_';
  });
  return known && !text.empty() && text != "." && text != "..";
}

bool IsClusterId(std::string_view text) {
  return text.size() == 2 * kClusterIdBytes &&
         text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

// Written in one way only: no sign, no leading zero.
std::optional<NodeId> ParseNode(const std::string& text) {
  NodeId node = 0;
  if (!absl::SimpleAtoi(text, &node) || node == 0 || absl::StrCat(node) != text) {
    return std::nullopt;
  }
  return node;
}

}  // namespace

std::string Describe(const Identity& identity) {
  const std::string role = RoleName(identity.role);
  if (identity.node_id == 0) return absl::StrCat("a ", role, " of ", identity.az);
  return absl::StrCat(role, " ", identity.node_id, " of ", identity.az);
}

absl::StatusOr<std::string> ToUri(const Identity& identity) {
  if (identity.cluster_id.size() != kClusterIdBytes) {
    return absl::InvalidArgumentError("a certificate needs the cluster's id");
  }
  if (!IsSegment(identity.az)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "zone \"", identity.az,
        "\" is not valid in a certificate: use only letters, digits, '.', '-' and '_'"));
  }
  std::string uri = absl::StrCat(kScheme, absl::BytesToHexString(identity.cluster_id), "/",
                                 identity.az, "/", RoleName(identity.role));
  if (identity.node_id != 0) absl::StrAppend(&uri, "/", identity.node_id);
  return uri;
}

absl::StatusOr<Identity> ParseUri(const std::string& uri) {
  const absl::Status wrong = absl::InvalidArgumentError(absl::StrCat(
      "\"", absl::CHexEscape(uri.substr(0, 200)), "\" names no role, node and zone of a cluster"));
  if (!absl::StartsWith(uri, kScheme)) return wrong;
  const std::vector<std::string> parts = absl::StrSplit(uri.substr(kScheme.size()), '/');
  if (parts.size() != 3 && parts.size() != 4) return wrong;
  const std::optional<Role> role = FindRole(parts[2]);
  const std::optional<NodeId> node = parts.size() == 4 ? ParseNode(parts[3]) : NodeId{0};
  if (!IsClusterId(parts[0]) || !IsSegment(parts[1]) || !role || !node) return wrong;
  return Identity{HexToBytes(parts[0]), parts[1], *role, *node};
}

}  // namespace openefs::tls
