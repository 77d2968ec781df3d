// `openefs cluster restore-keys`: puts the root key in place that `backup-keys` has saved. It needs
// no cluster.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "cli/input/command.h"
#include "cli/input/passphrase.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "common/crypto/passphrase.h"
#include "common/crypto/root_key.h"
#include "common/text_file.h"
#include "host/setup/root_key_file.h"

namespace openefs::cli {
namespace {

struct RestoreOptions {
  std::string file;
  std::string output = "/etc/openefs/root-key";
  std::string passphrase_file;
  bool check = false;
};

absl::Status Restore(const RestoreOptions& options) {
  const absl::StatusOr<std::string> bytes = ReadTextFile(options.file);
  if (!bytes.ok()) return bytes.status();
  const auto passphrase = ReadPassphrase(options.passphrase_file, /*fresh=*/false);
  if (!passphrase.ok()) return passphrase.status();
  absl::StatusOr<std::string> text = DecryptWithPassphrase(*bytes, passphrase->text);
  if (!text.ok() && passphrase->bytes != passphrase->text) {
    text = DecryptWithPassphrase(*bytes, passphrase->bytes);
  }
  if (!text.ok()) {
    return absl::Status(text.status().code(),
                        absl::StrCat(options.file, ": ", text.status().message()));
  }
  if (const auto key = ParseRootKey(*text); !key.ok()) return key.status();
  for (const absl::string_view line : absl::StrSplit(*text, '\n', absl::SkipWhitespace())) {
    if (line.front() == '#') SafePrintf("%s\n", std::string(line.substr(2)));
  }
  if (options.check) return absl::OkStatus();
  absl::Status written = WriteNewSecret(options.output, *text);
  if (written.ok()) written = GiveToRoles(options.output);
  if (written.ok()) SafePrintf("wrote %s\n", options.output);
  return written;
}

}  // namespace

void AddClusterRestoreKeysCommand(CLI::App& cluster, int* exit_code) {
  auto options = std::make_shared<RestoreOptions>();
  CLI::App* restore = cluster.add_subcommand(
      "restore-keys", "Restore the root key on this host from a `backup-keys` file");
  restore->add_option("file", options->file, "What `backup-keys` wrote")->required();
  restore->add_option("--output", options->output, "File to create; it must not exist")
      ->capture_default_str();
  restore->add_flag("--check", options->check, "Only show which cluster the key belongs to");
  restore->add_option(
      "--passphrase-file", options->passphrase_file,
      "Read the passphrase from the first line of this file instead of the terminal");
  restore->callback([options, exit_code] {
    const absl::Status done = Restore(*options);
    *exit_code = done.ok() ? 0 : ReportError(done);
  });
}

}  // namespace openefs::cli
