#include "cli/input/passphrase.h"

#include <termios.h>
#include <unistd.h>

#include <cstdio>
#include <fstream>
#include <memory>

#include "absl/strings/str_cat.h"

namespace openefs::cli {
namespace {

constexpr size_t kLeastCharacters = 12;

struct Close {
  void operator()(FILE* file) const { std::fclose(file); }
};

// Without showing it.
absl::StatusOr<std::string> Ask(const char* question) {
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

absl::StatusOr<std::string> ReadFirstLine(const std::string& path) {
  std::ifstream file(path);
  std::string line;
  if (std::getline(file, line)) return line;
  return absl::FailedPreconditionError(
      absl::StrCat(path, ": cannot read a passphrase from this file"));
}

}  // namespace

absl::StatusOr<std::string> ReadPassphrase(const std::string& file, bool fresh) {
  absl::StatusOr<std::string> passphrase = file.empty() ? Ask("Passphrase") : ReadFirstLine(file);
  if (!passphrase.ok()) return passphrase;
  if (fresh && passphrase->size() < kLeastCharacters) {
    return absl::InvalidArgumentError(
        absl::StrCat("the passphrase must have ", kLeastCharacters, " characters or more"));
  }
  if (passphrase->empty()) return absl::InvalidArgumentError("the passphrase is empty");
  if (!fresh || !file.empty()) return passphrase;
  const absl::StatusOr<std::string> again = Ask("Repeat the passphrase");
  if (!again.ok()) return again;
  if (*again == *passphrase) return passphrase;
  return absl::InvalidArgumentError("the passphrases do not match");
}

}  // namespace openefs::cli
