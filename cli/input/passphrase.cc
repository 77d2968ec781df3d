#include "cli/input/passphrase.h"

#include <termios.h>
#include <unistd.h>

#include <cstdio>
#include <fstream>
#include <iterator>
#include <memory>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "common/text_file.h"

namespace openefs::cli {
namespace {

constexpr size_t kLeastCharacters = 12;

struct Close {
  void operator()(FILE* file) const { std::fclose(file); }
};

}  // namespace

absl::StatusOr<std::string> AskSecret(const char* question) {
  const std::unique_ptr<FILE, Close> terminal(std::fopen("/dev/tty", "r+"));
  if (terminal == nullptr) {
    return absl::FailedPreconditionError(
        "there is no terminal to ask for the passphrase: name a file with --passphrase-file");
  }
  const int fd = ::fileno(terminal.get());
  termios shown;
  const bool known = ::tcgetattr(fd, &shown) == 0;
  termios hidden = shown;
  hidden.c_lflag &= ~static_cast<tcflag_t>(ECHO);
  if (known) ::tcsetattr(fd, TCSAFLUSH, &hidden);
  std::fprintf(terminal.get(), "%s: ", question);
  std::fflush(terminal.get());
  std::string line;
  for (int c = std::fgetc(terminal.get()); c != EOF && c != '\n'; c = std::fgetc(terminal.get())) {
    line += static_cast<char>(c);
  }
  if (known) ::tcsetattr(fd, TCSAFLUSH, &shown);
  std::fprintf(terminal.get(), "\n");
  return line;
}

namespace {

absl::StatusOr<Passphrase> ReadFirstLine(const std::string& path) {
  std::ifstream file(path);
  std::string bytes;
  if (!std::getline(file, bytes)) {
    return absl::FailedPreconditionError(
        absl::StrCat(path, ": cannot read a passphrase from this file"));
  }
  std::string line(absl::StripPrefix(bytes, "\xef\xbb\xbf"));
  // Only a marked file counts as UTF-16, because a passphrase may be random bytes.
  if (bytes.starts_with("\xff\xfe") || bytes.starts_with("\xfe\xff")) {
    if (!file.eof()) line += '\n';
    line.append(std::istreambuf_iterator<char>(file), {});
    line = DecodeText(line).value_or(bytes);
    line = line.substr(0, line.find('\n'));
  }
  return Passphrase{std::string(absl::StripSuffix(line, "\r")), bytes};
}

absl::StatusOr<Passphrase> AskForPassphrase() {
  const absl::StatusOr<std::string> typed = AskSecret("Passphrase");
  if (!typed.ok()) return typed.status();
  return Passphrase{*typed, *typed};
}

}  // namespace

absl::StatusOr<Passphrase> ReadPassphrase(const std::string& file, bool fresh) {
  absl::StatusOr<Passphrase> passphrase = file.empty() ? AskForPassphrase() : ReadFirstLine(file);
  if (!passphrase.ok()) return passphrase;
  if (fresh && passphrase->text.size() < kLeastCharacters) {
    return absl::InvalidArgumentError(
        absl::StrCat("the passphrase must have ", kLeastCharacters, " characters or more"));
  }
  if (passphrase->text.empty()) return absl::InvalidArgumentError("the passphrase is empty");
  if (!fresh || !file.empty()) return passphrase;
  const absl::StatusOr<std::string> again = AskSecret("Repeat the passphrase");
  if (!again.ok()) return again.status();
  if (*again == passphrase->text) return passphrase;
  return absl::InvalidArgumentError("the passphrases do not match");
}

}  // namespace openefs::cli
