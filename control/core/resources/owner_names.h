// The names that an account has uploaded for its users and groups. They are only shown and typed:
// no right depends on them. Calls block.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "metadata/client/record_store.h"

namespace openefs::control {

// Linux's LOGIN_NAME_MAX.
inline constexpr size_t kMaxOwnerNameBytes = 256;

using NamesById = std::map<uint32_t, std::string>;

struct OwnerNames {
  NamesById users;
  NamesById groups;
};

absl::StatusOr<OwnerNames> ReadOwnerNames(metadata::RecordStore& records,
                                          const std::string& account);

// Earlier names stay, because files outlive their owners, unless another id has the name now. It
// leaves out what is too long or not printable, and what exceeds about 100,000 names.
// False: nothing has changed.
absl::StatusOr<bool> AddOwnerNames(metadata::RecordStore& records, const std::string& account,
                                   const OwnerNames& names);

// Reads only the records that it is asked about. A name that cannot be read is empty, as is one
// that is not known.
class OwnerNameFinder {
 public:
  OwnerNameFinder(metadata::RecordStore* records, std::string account)
      : records_(*records), account_(std::move(account)) {}

  std::string User(uint32_t uid) { return Find(&OwnerNames::users, uid); }
  std::string Group(uint32_t gid) { return Find(&OwnerNames::groups, gid); }

 private:
  std::string Find(NamesById OwnerNames::*kind, uint32_t id);

  metadata::RecordStore& records_;
  const std::string account_;
  std::map<uint32_t, OwnerNames> parts_;
};

// "1001 (ann)", or "1001" without a name.
std::string OwnerText(uint64_t id, const std::string& name);

}  // namespace openefs::control
