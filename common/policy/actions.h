// The actions of elasticfilesystem that exist: a policy that names another one has a typing error.
#pragma once

#include <string_view>

namespace openefs::policy {

inline constexpr std::string_view kActionPrefix = "elasticfilesystem:";

// What clients do with a file system that they mount.
inline constexpr char kClientMount[] = "elasticfilesystem:ClientMount";            // read
inline constexpr char kClientWrite[] = "elasticfilesystem:ClientWrite";            // change
inline constexpr char kClientRootAccess[] = "elasticfilesystem:ClientRootAccess";  // stay root

// Use the tunnel port. "elasticfilesystem:Client*" must not grant it: it bypasses security groups.
inline constexpr char kClientTunnel[] = "openefs:ClientTunnel";

// Whether there is an action that a pattern in lower case means, kActionPrefix included.
bool MeansAnAction(std::string_view lower_case_pattern);

// Whether a pattern may mean a service that this API answers.
bool MeansOwnService(std::string_view lower_case_pattern);

// Whether a pattern has the form "service:action", and means an action if all actions of its
// service are known here.
bool IsValidAction(std::string_view lower_case_pattern);
bool IsActionCharacter(char c);

}  // namespace openefs::policy
