#include "control/web/http/credentials.h"

#include <pwd.h>
#include <unistd.h>
#include <mutex>

#include <array>
#include <cstdlib>
#include <filesystem>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "common/log.h"
#include "control/web/http/ini_file.h"

namespace openefs::control {
namespace {

constexpr char kIdSetting[] = "aws_access_key_id";
constexpr char kSecretSetting[] = "aws_secret_access_key";

// Each of these gives botocore an identity by a method that is not implemented here.
constexpr const char* kUnsupportedSettings[] = {
    "role_arn", "web_identity_token_file", "credential_process", "sso_session", "sso_start_url"};

std::string FromEnvironment(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

std::string OneOf(const std::string& first, const std::string& second) {
  return first.empty() ? second : first;
}

// systemd sets no HOME for a service that runs as root.
std::string HomeDirectory() {
  if (const char* home = std::getenv("HOME")) return home;
  passwd entry{};
  passwd* found = nullptr;
  std::array<char, 4096> buffer{};
  ::getpwuid_r(::getuid(), &entry, buffer.data(), buffer.size(), &found);
  return found == nullptr ? "" : found->pw_dir;
}

std::string SharedFilePath(const char* variable, const char* usual) {
  const std::string path = OneOf(FromEnvironment(variable), usual);
  return path.starts_with("~/") ? HomeDirectory() + path.substr(1) : path;
}

// A home directory that is hidden from the service counts as empty. A file that is visible but
// cannot be read is an error.
absl::StatusOr<IniFile> ReadSharedFile(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::exists(path, error)) return IniFile();
  return ReadIniFile(path);
}

// The config file has [default], [profile NAME] and [profile "NAME"].
IniFile ProfilesOfConfig(const IniFile& config) {
  IniFile profiles;
  for (const auto& [header, section] : config) {
    absl::string_view name = header;
    if (name != "default" && !absl::ConsumePrefix(&name, "profile ")) continue;
    profiles[absl::StrReplaceAll(absl::StripAsciiWhitespace(name), {{"\"", ""}, {"'", ""}})] =
        section;
  }
  return profiles;
}

absl::Status IncompleteCredentials(const std::string& where, const char* missing) {
  return absl::FailedPreconditionError(
      absl::StrCat("incomplete credentials: ", where, " has no ", missing));
}

absl::Status UnsupportedCredentials(const std::string& where, const char* setting) {
  return absl::FailedPreconditionError(
      absl::StrCat(where, " sets ", setting,
                   ", which openefs does not support: put access keys into a credentials file"));
}

absl::StatusOr<Credentials> KeysOfEnvironment() {
  Credentials keys{
      FromEnvironment("AWS_ACCESS_KEY_ID"), FromEnvironment("AWS_SECRET_ACCESS_KEY"),
      OneOf(FromEnvironment("AWS_SECURITY_TOKEN"), FromEnvironment("AWS_SESSION_TOKEN"))};
  if (keys.secret.empty()) return IncompleteCredentials("the environment", "AWS_SECRET_ACCESS_KEY");
  return keys;
}

// NOT_FOUND: the file says nothing about this profile's identity.
absl::StatusOr<Credentials> KeysOfProfile(const IniFile& profiles, const std::string& profile,
                                          const std::string& path) {
  const std::string where = absl::StrCat("the profile ", profile, " in ", path);
  IniSection section = profiles.contains(profile) ? profiles.at(profile) : IniSection();
  if (!section.contains(kIdSetting) && !section.contains(kSecretSetting)) {
    for (const char* setting : kUnsupportedSettings) {
      if (section.contains(setting)) return UnsupportedCredentials(where, setting);
    }
    return absl::NotFoundError(
        absl::StrCat("no credentials for the KMS: ", path, " has none for the profile ", profile));
  }
  if (section.contains("role_arn")) {
    static std::once_flag warned;
    std::call_once(warned, [&where] {
      Log(LogLevel::kWarning, "control.kms_role_not_assumed", {{"signs_with_the_keys_of", where}});
    });
  }
  Credentials keys{section[kIdSetting], section[kSecretSetting],
                   OneOf(section["aws_security_token"], section["aws_session_token"])};
  if (absl::StrContains(keys.access_key + keys.secret + keys.session_token, '\n')) {
    return absl::FailedPreconditionError(
        where + " has a value of several lines: indent all of its keys alike");
  }
  if (keys.access_key.empty()) return IncompleteCredentials(where, kIdSetting);
  if (keys.secret.empty()) return IncompleteCredentials(where, kSecretSetting);
  return keys;
}

// `named` is empty if nobody has chosen a profile.
absl::StatusOr<Credentials> KeysOfSharedFiles(const std::string& named) {
  const std::string profile = OneOf(named, "default");
  const std::string path = SharedFilePath("AWS_SHARED_CREDENTIALS_FILE", "~/.aws/credentials");
  const absl::StatusOr<IniFile> shared = ReadSharedFile(path);
  if (!shared.ok()) return shared.status();
  absl::StatusOr<Credentials> keys = KeysOfProfile(*shared, profile, path);
  if (!absl::IsNotFound(keys.status())) return keys;

  const std::string config_path = SharedFilePath("AWS_CONFIG_FILE", "~/.aws/config");
  const absl::StatusOr<IniFile> config = ReadSharedFile(config_path);
  if (!config.ok()) return config.status();
  const IniFile profiles = ProfilesOfConfig(*config);
  if (!named.empty() && !shared->contains(named) && !profiles.contains(named)) {
    return absl::FailedPreconditionError(
        absl::StrCat("the profile ", named, " was not found in ", path, " or ", config_path));
  }
  const absl::StatusOr<Credentials> configured = KeysOfProfile(profiles, profile, config_path);
  return absl::IsNotFound(configured.status()) ? keys : configured;
}

std::string ChosenProfile(const std::string& given) {
  return OneOf(given,
               OneOf(FromEnvironment("AWS_DEFAULT_PROFILE"), FromEnvironment("AWS_PROFILE")));
}

}  // namespace

absl::StatusOr<std::string> FindAwsRegion(const std::string& profile) {
  const std::string region =
      OneOf(FromEnvironment("AWS_REGION"), FromEnvironment("AWS_DEFAULT_REGION"));
  if (!region.empty()) return region;
  auto shared = ReadSharedFile(SharedFilePath("AWS_SHARED_CREDENTIALS_FILE", "~/.aws/credentials"));
  if (!shared.ok()) return shared.status();
  const auto config = ReadSharedFile(SharedFilePath("AWS_CONFIG_FILE", "~/.aws/config"));
  if (!config.ok()) return config.status();
  const std::string name = OneOf(ChosenProfile(profile), "default");
  return OneOf((*shared)[name]["region"], ProfilesOfConfig(*config)[name]["region"]);
}

absl::StatusOr<Credentials> FindCredentials(const KmsSettings& settings) {
  const std::string named = ChosenProfile(settings.profile);
  if (!settings.credentials_file.empty()) {
    const absl::StatusOr<IniFile> file = ReadIniFile(settings.credentials_file);
    if (!file.ok()) return file.status();
    return KeysOfProfile(*file, OneOf(named, "default"), settings.credentials_file);
  }
  if (!settings.profile.empty()) return KeysOfSharedFiles(named);
  if (!FromEnvironment("AWS_ACCESS_KEY_ID").empty()) return KeysOfEnvironment();
  absl::StatusOr<Credentials> keys = KeysOfSharedFiles(named);
  if (!absl::IsNotFound(keys.status())) return keys;
  if (!FromEnvironment("AWS_SECRET_ACCESS_KEY").empty()) {
    return IncompleteCredentials("the environment", "AWS_ACCESS_KEY_ID");
  }
  return absl::NotFoundError(
      absl::StrCat(keys.status().message(), "; AWS_ACCESS_KEY_ID is not set"));
}

}  // namespace openefs::control
