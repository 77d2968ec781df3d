#include "common/config/kms_settings.h"

#include <algorithm>
#include <array>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/text.h"

namespace openefs {
namespace {

// Users are promised that a key which is disabled stops its file systems within a minute.
constexpr int64_t kMaxCheckSeconds = 40;

struct Setting {
  const char* name;
  std::string KmsSettings::*member;
};

constexpr std::array<Setting, 6> kSettings = {{
    {"endpoint", &KmsSettings::endpoint},
    {"region", &KmsSettings::region},
    {"key", &KmsSettings::key},
    {"ca_file", &KmsSettings::ca_file},
    {"credentials_file", &KmsSettings::credentials_file},
    {"profile", &KmsSettings::profile},
}};

absl::Status Set(const std::string& name, const std::string& value, KmsSettings* settings) {
  if (name == "check_seconds") {
    const bool fits = absl::SimpleAtoi(value, &settings->check_seconds) &&
                      settings->check_seconds >= 1 && settings->check_seconds <= kMaxCheckSeconds;
    if (fits) return absl::OkStatus();
    return absl::InvalidArgumentError(
        absl::StrCat("check_seconds must be a whole number from 1 to ", kMaxCheckSeconds));
  }
  const auto* setting = std::find_if(kSettings.begin(), kSettings.end(),
                                     [&](const Setting& each) { return name == each.name; });
  if (setting == kSettings.end()) {
    return absl::InvalidArgumentError(
        absl::StrCat("there is no setting ", name,
                     ": endpoint, region, key, ca_file, credentials_file, profile or "
                     "check_seconds"));
  }
  if (!name.ends_with("_file") && !IsValidUtf8(value)) {
    return absl::InvalidArgumentError(name + " must be valid UTF-8");
  }
  settings->*setting->member = value;
  return absl::OkStatus();
}

std::string EndpointOfAws(const std::string& region) {
  return absl::StrCat("https://kms.", region, ".amazonaws.com",
                      absl::StartsWith(region, "cn-") ? ".cn" : "");
}

// The KMS answers with keys, so nobody may listen on the way.
bool IsSafe(const std::string& endpoint) {
  const std::string host = endpoint.substr(endpoint.find("//") + 2);
  const std::string name = host.substr(0, host.find(':'));
  const bool is_ipv4 = name.find_first_not_of("0123456789.") == name.npos;
  const bool here = (is_ipv4 && absl::StartsWith(name, "127.")) || name == "localhost" ||
                    absl::StartsWith(host, "[::1]");
  return absl::StartsWith(endpoint, "https://") || here;
}

absl::Status CheckEndpoint(const std::string& endpoint) {
  const size_t scheme = endpoint.find("://");
  const std::string host = scheme == endpoint.npos ? "" : endpoint.substr(scheme + 3);
  const bool is_url =
      (absl::StartsWith(endpoint, "https://") || absl::StartsWith(endpoint, "http://")) &&
      !host.empty() && host.find_first_of("/?#@ ") == host.npos;
  if (!is_url)
    return absl::InvalidArgumentError("endpoint must be https://HOST or https://HOST:PORT");
  if (IsSafe(endpoint)) return absl::OkStatus();
  return absl::InvalidArgumentError(
      "endpoint must begin with https://, because responses contain keys; http:// is for 127.0.0.1 "
      "only");
}

absl::Status Check(const KmsSettings& settings) {
  if (settings.region.empty() || settings.key.empty()) {
    return absl::InvalidArgumentError(
        "must have region, and key (the default key for file systems)");
  }
  for (const std::string& path : {settings.ca_file, settings.credentials_file}) {
    if (path.empty() || path.front() == '/') continue;
    return absl::InvalidArgumentError(absl::StrCat(path, " must be an absolute path"));
  }
  return CheckEndpoint(settings.endpoint);
}

}  // namespace

absl::StatusOr<KmsSettings> ReadKmsSettings(
    const std::vector<std::pair<std::string, std::string>>& settings) {
  KmsSettings read;
  for (const auto& [name, value] : settings) {
    if (absl::Status set = Set(name, value, &read); !set.ok()) return set;
  }
  if (read.endpoint.empty()) read.endpoint = EndpointOfAws(read.region);
  if (read.endpoint.back() == '/') read.endpoint.pop_back();
  if (absl::Status checked = Check(read); !checked.ok()) return checked;
  return read;
}

absl::StatusOr<KmsSettings> ParseKmsSettings(const std::string& text) {
  std::vector<std::pair<std::string, std::string>> settings;
  for (const absl::string_view setting : absl::StrSplit(text, ',')) {
    settings.push_back(absl::StrSplit(setting, absl::MaxSplits('=', 1)));
  }
  return ReadKmsSettings(settings);
}

std::vector<std::pair<std::string, std::string>> ListKmsSettings(const KmsSettings& settings) {
  std::vector<std::pair<std::string, std::string>> listed;
  for (const Setting& setting : kSettings) {
    const std::string& value = settings.*setting.member;
    if (!value.empty()) listed.emplace_back(setting.name, value);
  }
  listed.emplace_back("check_seconds", absl::StrCat(settings.check_seconds));
  return listed;
}

}  // namespace openefs
