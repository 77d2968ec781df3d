// Who may do what: the part of the IAM policy language that Amazon EFS understands
// (docs/users/access-control.md). Pure: a request and policies in, a decision and its reason out.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace openefs::policy {

// All that a policy can speak of.
struct Request {
  std::string action;             // "elasticfilesystem:ClientMount"
  std::string resource;           // its ARN; "*": the caller's account as a whole
  std::string principal;          // ARN of who has signed; empty: nobody did
  std::string source_ip;          // aws:SourceIp
  bool secure_transport = false;  // aws:SecureTransport
  bool via_mount_target = false;  // elasticfilesystem:AccessedViaMountTarget
  std::string access_point;       // elasticfilesystem:AccessPointArn; empty: none
  // Values of further condition keys, by their names in lower case (common/policy/context.h).
  std::multimap<std::string, std::string> context = {};
  bool via_tunnel = false;  // of a mount: it needs kClientTunnel too
  // The resource does not exist. Conditions on its tags then count in the caller's favour.
  bool is_missing = false;
  // A call of the API over loopback. For the statements of a file system's policy that also cover
  // mounts, it counts as secure: they are written to keep files off the network.
  bool via_loopback = false;
};

// What a policy is attached to, which decides what it may contain.
enum class Kind {
  kFileSystem,  // says whom it is about, and means the file system unless it names a resource
  kIdentity,    // of an access key; says which resources it is about
};

struct Statement;

// Immutable; copies share. Any thread.
class Policy {
 public:
  // Allows nothing.
  Policy() = default;

  // At most kMaxPolicyCharacters. INVALID_ARGUMENT names the statement and what is wrong with it.
  // What cannot be evaluated is refused, or else never widens access.
  static absl::StatusOr<Policy> Parse(Kind kind, std::string_view document);

  // For a stored policy, which a release with fewer checks may have accepted. An unreadable one
  // denies everything: it may have had a Deny.
  static Policy Load(Kind kind, std::string_view document);

  // What holds where nobody has put a policy: who reaches a mount target may do everything with
  // the file system; an access key may do everything in its account.
  static const Policy& Default(Kind kind);

  const std::vector<Statement>& statements() const;

 private:
  std::shared_ptr<const std::vector<Statement>> statements_;
};

inline constexpr size_t kMaxPolicyCharacters = 20'000;  // as EFS

struct Decision {
  bool allowed = false;
  std::string reason;  // one line for the log: which statement decided, or that none did
  bool explicit_deny = false;
};

// `identity` is the policy of who has signed; it is not asked if nobody did. A statement that
// denies wins, in either policy. Else one that allows is enough, in either policy; but who belongs
// to another account than the resource has to be let in by the file system's.
Decision Decide(const Request& request, const Policy& identity, const Policy& file_system);

// The same where `file_system` belongs to another resource, which `at_source` describes.
Decision Decide(const Request& request, const Policy& identity, const Request& at_source,
                const Policy& file_system);

}  // namespace openefs::policy
