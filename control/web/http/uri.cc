#include "control/web/http/uri.h"

#include <algorithm>
#include <boost/url/encode.hpp>
#include <boost/url/parse.hpp>
#include <boost/url/pct_string_view.hpp>
#include <boost/url/rfc/unreserved_chars.hpp>

namespace openefs::control {
namespace {

std::optional<std::string> DecodeOfForm(std::string_view text) {
  std::string with_blanks(text);
  std::replace(with_blanks.begin(), with_blanks.end(), '+', ' ');
  return PercentDecode(with_blanks);
}

}  // namespace

std::string PercentEncode(std::string_view text, std::string_view kept) {
  boost::urls::grammar::lut_chars allowed = boost::urls::unreserved_chars;
  for (const char c : kept) allowed = allowed + c;
  return boost::urls::encode(text, allowed);
}

std::optional<std::string> PercentDecode(std::string_view text) {
  const auto encoded = boost::urls::make_pct_string_view(text);
  if (!encoded) return std::nullopt;
  return encoded->decode();
}

// Boost.URL's query parser would reject the unescaped characters that forms may contain.
std::optional<Pairs> ParsePairs(std::string_view text) {
  Pairs pairs;
  while (!text.empty()) {
    const std::string_view pair = text.substr(0, text.find('&'));
    text.remove_prefix(std::min(text.size(), pair.size() + 1));
    if (pair.empty()) continue;
    if (pairs.size() >= kMaxPairs) return std::nullopt;
    const size_t equals = std::min(pair.find('='), pair.size());
    auto name = DecodeOfForm(pair.substr(0, equals));
    auto value = DecodeOfForm(pair.substr(std::min(equals + 1, pair.size())));
    if (!name || !value) return std::nullopt;
    pairs.emplace_back(std::move(*name), std::move(*value));
  }
  return pairs;
}

std::string_view PathOf(std::string_view target) { return target.substr(0, target.find('?')); }

std::string_view QueryOf(std::string_view target) {
  const size_t mark = target.find('?');
  return mark == std::string_view::npos ? "" : target.substr(mark + 1);
}

bool HasUsablePort(const std::string& url) {
  const auto parsed = boost::urls::parse_uri(url);
  return parsed && (!parsed->has_port() || parsed->port_number() != 0);
}

}  // namespace openefs::control
