// Limits of the table that lets users be in more groups than an NFS request carries.
#pragma once

#include <cstdint>

#include "common/limits.h"

namespace openefs {

// Of one user. They travel in each of the user's Raft entries, at up to five bytes each.
inline constexpr uint32_t kMaxUserGroups = 1'024;
// In pb::Credentials: those of the request, and those of the table.
inline constexpr uint32_t kMaxCredentialGroups = kMaxGroups + kMaxUserGroups;

// Of one account. Every front-end keeps the table in memory, and reads it before it serves.
inline constexpr uint32_t kMaxTableUsers = 100'000;
inline constexpr uint64_t kMaxTableMemberships = 5'000'000;

// With the table's own record, these are the 64 changes that a transaction may have.
inline constexpr uint32_t kMaxUsersPerUpdate = 63;

}  // namespace openefs
