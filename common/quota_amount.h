// Names, limits and arithmetic of quotas. Bytes and files are independent dimensions.
#pragma once

#include <algorithm>
#include <cstdint>

#include "proto/quota.pb.h"

namespace openefs {

// 1 EiB, so that sums of grants cannot overflow.
inline constexpr int64_t kMaxQuotaLimit = int64_t{1} << 60;
// Per file system; a job reads them all for the metrics.
inline constexpr uint32_t kMaxQuotas = 10'000;
// Defaults leave room for exceptions, tags and the file system's own quota.
inline constexpr uint32_t kMaxQuotasOfRules = kMaxQuotas - 100;
// Together they fit in the room that a file system's record and a sync's offer have to spare.
inline constexpr int kMaxDefaultQuotas = 8;
// In one ReadQuotas.
inline constexpr uint32_t kMaxQuotasRead = 256;

inline pb::QuotaId MakeQuotaId(pb::QuotaId::Kind kind, uint64_t number = 0) {
  pb::QuotaId id;
  id.set_kind(kind);
  id.set_number(number);
  return id;
}

inline pb::QuotaAmount MakeAmount(int64_t bytes, int64_t files) {
  pb::QuotaAmount amount;
  amount.set_bytes(bytes);
  amount.set_files(files);
  return amount;
}

inline pb::QuotaAmount Plus(const pb::QuotaAmount& a, const pb::QuotaAmount& b) {
  return MakeAmount(a.bytes() + b.bytes(), a.files() + b.files());
}
inline pb::QuotaAmount Minus(const pb::QuotaAmount& a, const pb::QuotaAmount& b) {
  return MakeAmount(a.bytes() - b.bytes(), a.files() - b.files());
}
inline pb::QuotaAmount MaxAmount(const pb::QuotaAmount& a, const pb::QuotaAmount& b) {
  return MakeAmount(std::max(a.bytes(), b.bytes()), std::max(a.files(), b.files()));
}
inline bool IsSameAmount(const pb::QuotaAmount& a, const pb::QuotaAmount& b) {
  return a.bytes() == b.bytes() && a.files() == b.files();
}
inline bool AnyPositive(const pb::QuotaAmount& amount) {
  return amount.bytes() > 0 || amount.files() > 0;
}
// Zero in the dimensions in which `mask` is not positive.
inline pb::QuotaAmount Masked(const pb::QuotaAmount& amount, const pb::QuotaAmount& mask) {
  return MakeAmount(mask.bytes() > 0 ? amount.bytes() : 0, mask.files() > 0 ? amount.files() : 0);
}

// The larger of the shares of its two limits that a quota uses.
inline double FullnessOf(const pb::QuotaAmount& used, const pb::QuotaAmount& limit) {
  const auto share = [](int64_t part, int64_t whole) {
    return whole == 0 ? 0 : static_cast<double>(part) / static_cast<double>(whole);
  };
  return std::max(share(used.bytes(), limit.bytes()), share(used.files(), limit.files()));
}

// How much of its grants a shard has used or returned. It never falls within a version.
inline pb::QuotaAmount SpentBy(const pb::QuotaAccount& account) {
  return Plus(account.used(), account.returned());
}
// Positive where it has spent more than it was granted.
inline pb::QuotaAmount OverdraftOf(const pb::QuotaAccount& account) {
  return Minus(SpentBy(account), account.granted());
}

}  // namespace openefs
