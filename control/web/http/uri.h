// Percent-encoding and what is written with it: paths, queries and forms. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace openefs::control {

// A form of EC2 has some hundred; a megabyte of "a&a&a" must not become a gigabyte of strings.
inline constexpr size_t kMaxPairs = 10'000;

using Pairs = std::vector<std::pair<std::string, std::string>>;

// Everything but letters, digits, "-._~" (RFC 3986 2.3) and the characters of `kept`.
std::string PercentEncode(std::string_view text, std::string_view kept = "");

// Nothing: there is a '%' without two hex digits behind it.
std::optional<std::string> PercentDecode(std::string_view text);

// "a=1&b=2&c", decoded, in this order; a '+' is a blank. Nothing: it cannot be decoded, or has more
// than kMaxPairs.
std::optional<Pairs> ParsePairs(std::string_view text);

// The two parts of a request's target, as they came.
std::string_view PathOf(std::string_view target);
std::string_view QueryOf(std::string_view target);

// False: the URL is malformed, or its port is not from 1 to 65535. It need not have one.
bool HasUsablePort(const std::string& url);

}  // namespace openefs::control
