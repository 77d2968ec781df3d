#include "control/file_systems/quotas/quota_text.h"

#include <array>

#include "absl/numeric/int128.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "common/quota_amount.h"

namespace openefs::control {
namespace {

// By pb::QuotaId::Kind.
constexpr std::array<absl::string_view, 4> kQuotaIdPrefixes = {"file-system", "directory-", "user-",
                                                               "group-"};

// 0: it is no unit. `unit` is in lower case.
uint64_t FactorOfUnit(absl::string_view unit, bool is_bytes) {
  if (unit.empty() || (is_bytes && unit == "b")) return 1;
  const size_t power = absl::string_view("kmgtpe").find(unit.front());
  const absl::string_view rest = unit.substr(1);
  const bool is_known = rest.empty() || (is_bytes && (rest == "i" || rest == "ib" || rest == "b"));
  if (power == absl::string_view::npos || !is_known) return 0;
  uint64_t factor = 1;
  for (size_t i = 0; i <= power; ++i) factor *= is_bytes && rest != "b" ? 1'024 : 1'000;
  return factor;
}

absl::StatusOr<int64_t> ParseQuotaLimit(absl::string_view text, bool is_bytes) {
  const std::string lower = absl::AsciiStrToLower(absl::StripAsciiWhitespace(text));
  if (lower == "none") return 0;
  const auto invalid = [text](const char* why) {
    return absl::InvalidArgumentError(absl::StrCat("'", text, "' ", why));
  };
  const std::string number = lower.substr(0, lower.find_first_not_of("0123456789."));
  const std::pair<std::string, std::string> parts = absl::StrSplit(number, absl::MaxSplits('.', 1));
  const uint64_t factor =
      FactorOfUnit(absl::StripAsciiWhitespace(lower.substr(number.size())), is_bytes);
  uint64_t digits = 0;
  if (factor == 0 || !absl::SimpleAtoi(parts.first + parts.second, &digits))
    return invalid(is_bytes ? "is not a size such as 10G or 1.5TiB"
                            : "is not a count such as 5000 or 1M");
  absl::uint128 limit = absl::uint128(digits) * factor;
  for (size_t i = 0; i < parts.second.size(); ++i) limit /= 10;
  if (limit > absl::uint128(kMaxQuotaLimit)) return invalid("is more than 2^60");
  if (limit == 0 && digits != 0) return invalid("is less than 1");
  return static_cast<int64_t>(limit);
}

}  // namespace

absl::StatusOr<int64_t> ParseByteLimit(absl::string_view text) {
  return ParseQuotaLimit(text, /*is_bytes=*/true);
}

absl::StatusOr<int64_t> ParseFileLimit(absl::string_view text) {
  return ParseQuotaLimit(text, /*is_bytes=*/false);
}

std::string QuotaIdText(const pb::QuotaId& id) {
  const absl::string_view prefix = kQuotaIdPrefixes.at(id.kind());
  return id.kind() == pb::QuotaId::FILE_SYSTEM ? std::string(prefix)
                                               : absl::StrCat(prefix, id.number());
}

std::optional<pb::QuotaId> ParseQuotaId(absl::string_view text) {
  if (text == kQuotaIdPrefixes.front()) return pb::QuotaId();
  for (const auto kind : {pb::QuotaId::DIRECTORY, pb::QuotaId::USER, pb::QuotaId::GROUP}) {
    if (!absl::ConsumePrefix(&text, kQuotaIdPrefixes.at(kind))) continue;
    uint64_t number = 0;
    if (!absl::SimpleAtoi(text, &number)) break;
    return MakeQuotaId(kind, number);
  }
  return std::nullopt;
}

}  // namespace openefs::control
