#include "cli/legacy/file_systems.h"

#include <cstdio>
#include <memory>

#include "cli/output/report.h"
#include "control/core/records/system_client.h"
#include "control/file_systems/provisioning/adopt_file_systems.h"
#include "host/connection/find_root_key.h"
#include "metadata/client/legacy_paths.h"
#include "metadata/secrets/root_key_claim.h"

namespace openefs::cli::legacy {
namespace {

bool MeansNoApi(const absl::Status& status) {
  return absl::IsNotFound(status) || absl::IsFailedPrecondition(status);
}

absl::Status CheckNoRootKey(const ClusterLocation& location, metadata::RecordStore& records) {
  const auto file = FindRootKeyFile(location);
  if (!file.ok()) return file.status();
  const auto in_use = metadata::RootKeysInUse(records);
  if (!in_use.ok()) return in_use.status();
  if (file->empty() && in_use->empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "this cluster has no API yet, which an encrypted file system needs: give `openefs control` "
      "an api_listen, or add --no-encryption");
}

absl::StatusOr<pb::FileSystem> CreateBesideOldest(metadata::MetadataClient& client) {
  const auto state = control::GetClusterState(client);
  if (!state.ok()) return state.status();
  if (state->file_systems().empty()) {
    return absl::FailedPreconditionError("`openefs cluster format` creates the first file system");
  }
  const GroupId group = metadata::OldestFileSystem(*state).groups(0);
  const auto signal = std::make_shared<StopSignal>();
  pb::Operation operation;
  operation.mutable_create_file_system()->add_groups(group);
  const auto created = control::Execute(client, kSystemGroup, operation, {.signal = signal});
  if (!created.ok()) return created.status();
  operation.mutable_format_file_system()->set_fs_id(created->file_system().fs_id());
  const absl::Status formatted = control::ExecuteAll(signal, client, group, {operation});
  if (!formatted.ok()) return formatted;
  return created->file_system();
}

boost::json::object IdAsJson(const pb::FileSystem& file_system) {
  boost::json::object object;
  object["FileSystemId"] = file_system.name();
  return object;
}

}  // namespace

int RunWithOrWithoutApi(const EfsOptions& options,
                        const std::function<absl::Status(EfsCalls&)>& with_api,
                        const std::function<absl::Status(metadata::MetadataClient&)>& without_api) {
  const auto calls = EfsCalls::Connect(options.location, options.account);
  absl::Status status = calls.ok() ? with_api(**calls) : calls.status();
  if (MeansNoApi(calls.status())) {
    // A bad configuration has the same codes, and fails here once more.
    const auto cluster = ConnectToCluster(options.location);
    status = cluster.ok() ? without_api(*cluster->client) : cluster.status();
  }
  return status.ok() ? 0 : ReportError(status);
}

absl::Status ListFileSystems(metadata::MetadataClient& client, const EfsOptions& options) {
  const auto state = control::GetClusterState(client);
  if (!state.ok()) return state.status();
  boost::json::array all;
  for (const pb::FileSystem& file_system : state->file_systems()) {
    all.push_back(IdAsJson(file_system));
    if (!options.json) std::printf("%s\n", file_system.name().c_str());
  }
  if (options.json) PrintJson(all);
  return absl::OkStatus();
}

absl::Status CreateFileSystem(metadata::MetadataClient& client, const EfsOptions& options,
                              bool no_encryption) {
  metadata::RecordStore records(&client);
  if (!no_encryption) {
    if (absl::Status plain = CheckNoRootKey(options.location, records); !plain.ok()) return plain;
  }
  const auto created = CreateBesideOldest(client);
  if (!created.ok()) return created.status();
  absl::Status adopted = control::AdoptFileSystem(records, *created);
  // Records come with `openefs cluster upgrade`.
  if (!adopted.ok() && !metadata::NeedsUpgrade(adopted)) return adopted;
  if (options.json) {
    PrintJson(IdAsJson(*created));
  } else {
    std::printf("%s\n", created->name().c_str());
  }
  return absl::OkStatus();
}

}  // namespace openefs::cli::legacy
