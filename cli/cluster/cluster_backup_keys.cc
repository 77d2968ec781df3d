// `openefs cluster backup-keys`: saves the root key in a file that a passphrase encrypts. The file
// is read again before anybody is told that the key is saved.
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/input/passphrase.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "common/crypto/passphrase.h"
#include "common/files.h"
#include "common/text_file.h"
#include "control/cluster/keys/root_key_state.h"
#include "control/core/records/system_client.h"
#include "host/connection/cluster_connection.h"
#include "host/connection/find_root_key.h"

namespace openefs::cli {
namespace {

struct BackupOptions {
  ClusterLocation location;
  std::string file;
  std::string passphrase_file;
};

// Remarks for whoever has nothing else left. The cluster confirms that the key is its own.
absl::StatusOr<std::string> DescribeCluster(const ClusterLocation& location,
                                            ClusterConnection& cluster) {
  metadata::RecordStore records(cluster.client.get());
  const absl::StatusOr<RootKeyPtr> key = FindRootKey(location, records);
  if (!key.ok()) return key.status();
  if (*key == nullptr) return absl::FailedPreconditionError("this cluster has no root key");
  const auto state = control::GetClusterState(*cluster.client);
  if (!state.ok()) return state.status();
  return absl::StrCat("openefs cluster ", absl::BytesToHexString(state->map().cluster_id()));
}

// What is encrypted: a file of a root key.
std::string Compose(const ClusterConnection& cluster, const std::string& described,
                    const std::string& root_key) {
  std::string text = absl::StrCat(
      "# Root key of ", described, ", saved ",
      absl::FormatTime("%Y-%m-%d %H:%M:%S UTC", absl::Now(), absl::UTCTimeZone()),
      "\n# Metadata nodes then: ",
      absl::StrJoin(cluster.metadata_nodes, ", ",
                    [](std::string* out, const RoleAddress& node) {
                      absl::StrAppend(out, node.node_id, " (", node.az, ") ", node.address);
                    }),
      "\n");
  for (const absl::string_view line : absl::StrSplit(root_key, '\n', absl::SkipWhitespace())) {
    if (line.front() != '#') absl::StrAppend(&text, line, "\n");
  }
  return text;
}

// Also as it lies on the disk.
absl::Status Save(const BackupOptions& options, const std::string& text,
                  const std::string& passphrase) {
  const std::string remark =
      "The root key of an openefs cluster. openefs cluster restore-keys reads it, and\n"
      "openssl cms -decrypt -inform PEM -in THIS -pwri_password PASSPHRASE\n";
  absl::Status written =
      WriteNewSecret(options.file, remark + EncryptWithPassphrase(text, passphrase));
  if (!written.ok()) return written;
  const absl::StatusOr<std::string> bytes = ReadSmallFile(options.file);
  const absl::StatusOr<std::string> read =
      bytes.ok() ? DecryptWithPassphrase(*bytes, passphrase) : bytes;
  if (read.ok() && *read == text) return absl::OkStatus();
  (void)::unlink(options.file.c_str());
  return absl::DataLossError(
      absl::StrCat(options.file, ": verification failed: the file differs from what was written"));
}

absl::Status Backup(const BackupOptions& options) {
  const absl::StatusOr<std::string> path = FindRootKeyFile(options.location);
  if (!path.ok()) return path.status();
  absl::StatusOr<ClusterConnection> cluster = ConnectToCluster(options.location);
  if (!cluster.ok()) return cluster.status();
  const absl::StatusOr<std::string> described = DescribeCluster(options.location, *cluster);
  // A key is wanted most when hosts are being lost.
  const bool is_down = absl::IsUnavailable(described.status()) && !path->empty();
  if (!described.ok() && !is_down) return described.status();
  const absl::StatusOr<std::string> root_key = ReadTextFile(*path);
  if (!root_key.ok()) return root_key.status();
  const std::string text =
      Compose(*cluster, described.value_or("an openefs cluster that did not answer"), *root_key);
  const auto passphrase = ReadPassphrase(options.passphrase_file, /*fresh=*/true);
  if (!passphrase.ok()) return passphrase.status();
  if (absl::Status saved = Save(options, text, passphrase->text); !saved.ok()) return saved;
  SafePrintf("saved the root key in %s\n", options.file);
  std::printf("Store this file outside the cluster, and the passphrase separately.\n");
  if (is_down) {
    std::fprintf(stderr,
                 "The cluster does not answer, so the key was not verified against it. Repeat the "
                 "backup later.\n");
    return absl::OkStatus();
  }
  metadata::RecordStore records(cluster->client.get());
  return control::NoteRootKeySaved(records);
}

}  // namespace

void AddClusterBackupKeysCommand(CLI::App& cluster, int* exit_code) {
  auto options = std::make_shared<BackupOptions>();
  CLI::App* backup = cluster.add_subcommand(
      "backup-keys",
      "Back up the root key to a passphrase-protected file. Without the key no data can be read");
  backup->add_option("file", options->file, "File to create; it must not exist")->required();
  backup->add_option(
      "--passphrase-file", options->passphrase_file,
      "Read the passphrase from the first line of this file instead of the terminal");
  AddClusterLocationOptions(*backup, &options->location);
  backup->callback([options, exit_code] {
    const absl::Status done = Backup(*options);
    *exit_code = done.ok() ? 0 : ReportError(done);
  });
}

}  // namespace openefs::cli
