#include <algorithm>

#include "common/policy/arn.h"
#include "common/policy/policy.h"
#include "common/policy/statement.h"

namespace openefs::policy {
namespace {

// What one policy says.
struct Opinion {
  const Statement* denies = nullptr;
  const Statement* allows = nullptr;  // the one that names who asks most strongly
  Named named = Named::kNot;
};

// `for_mounts` stands in for the request in the statements that also cover mounts.
Opinion Ask(const Policy& policy, const Request& request, const Request& for_mounts) {
  Opinion opinion;
  const bool names_ipv6 = std::ranges::any_of(policy.statements(), &Statement::NamesIpv6Range);
  for (const Statement& statement : policy.statements()) {
    const bool covers_mounts = statement.actions.Match("elasticfilesystem:clientmount");
    const Named named = statement.Match(covers_mounts ? for_mounts : request, names_ipv6);
    if (named == Named::kNot) continue;
    if (!statement.allows) return {.denies = &statement};
    if (named > opinion.named) {
      opinion.allows = &statement;
      opinion.named = named;
    }
  }
  return opinion;
}

constexpr char kOfFileSystem[] = " of the file system's policy";
constexpr char kOfIdentity[] = " of the identity's policy";

// Nothing denies it.
Opinion AskFileSystem(const Policy& policy, const Request& request) {
  if (!request.via_loopback) return Ask(policy, request, request);
  Request secure = request;
  secure.secure_transport = true;
  return Ask(policy, request, secure);
}

Decision DecideByAllows(const Opinion& identity, const Opinion& file_system, bool same_account) {
  const bool let_in = same_account || file_system.allows != nullptr;
  if (file_system.named >= (same_account ? Named::kByArn : Named::kAsEverybody)) {
    return {true, "allowed by " + file_system.allows->name + kOfFileSystem};
  }
  if (identity.allows != nullptr && let_in) {
    return {true, "allowed by " + identity.allows->name + kOfIdentity};
  }
  if (identity.allows != nullptr) {
    return {false, "no statement of the file system's policy allows it to another account"};
  }
  if (file_system.allows != nullptr) {
    return {false, file_system.allows->name + kOfFileSystem +
                       " leaves it to the identity's policy, which does not allow it"};
  }
  return {false, "no statement allows it"};
}

}  // namespace

Decision Decide(const Request& request, const Policy& identity, const Policy& file_system) {
  return Decide(request, identity, request, file_system);
}

Decision Decide(const Request& request, const Policy& identity, const Request& at_source,
                const Policy& file_system) {
  const std::string_view account = AccountOf(request.principal);
  const bool same_account =
      !account.empty() && (at_source.resource == "*" || AccountOf(at_source.resource) == account);
  const Opinion theirs = AskFileSystem(file_system, at_source);
  const Opinion own = request.principal.empty() ? Opinion{} : Ask(identity, request, request);
  if (theirs.denies != nullptr) {
    return {false, "denied by " + theirs.denies->name + kOfFileSystem, true};
  }
  if (own.denies != nullptr) return {false, "denied by " + own.denies->name + kOfIdentity, true};
  return DecideByAllows(own, theirs, same_account);
}

}  // namespace openefs::policy
