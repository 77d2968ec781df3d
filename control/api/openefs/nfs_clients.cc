#include "control/api/openefs/nfs_clients.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/text.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"
#include "control/api/openefs/snapshots.h"
#include "control/core/resources/metadata_error.h"
#include "control/file_systems/holders/clients.h"

namespace openefs::control::api {

std::variant<pb::EfsFileSystem, ApiError> FindFileSystemOfClients(const efs::Call& call) {
  const std::string id = call.input.Text("FileSystemId");
  auto file_system = efs::FindFileSystem(call, id);
  if (!file_system) return efs::FileSystemNotFound(id);
  const pb::EfsState state = file_system->state();
  if (state == pb::EFS_CREATING || state == pb::EFS_DELETING)
    return efs::NotAvailable(*file_system);
  return *std::move(file_system);
}

size_t HolderPageSize(const efs::Call& call) {
  constexpr int64_t kUsual = 100;
  constexpr int64_t kMost = 500;  // each file's path takes a call or more
  return call.input.Has("MaxResults") ? std::min(call.input.Number("MaxResults"), kMost) : kUsual;
}

std::string NfsClientIdText(uint64_t id) { return absl::StrCat(absl::Hex(id, absl::kZeroPad16)); }

uint64_t ParseNfsClientId(const std::string& text) {
  uint64_t id = 0;
  return absl::SimpleHexAtoi(text, &id) && NfsClientIdText(id) == text ? id : 0;
}

std::variant<pb::Holder, ApiError> FindNamedNfsClient(const efs::Call& call,
                                                      const pb::EfsFileSystem& file_system) {
  const std::string id = call.input.Text("ClientId");
  const auto found =
      FindNfsClients(call.services.metadata, file_system.fs_id(), {ParseNfsClientId(id)});
  if (!found.ok()) return HolderError(found.status(), file_system);
  if (!found->empty()) return found->begin()->second;
  return ApiError{404,
                  "ClientNotFound",
                  absl::StrCat("File system '", file_system.id(), "' has no client ", id, "."),
                  {}};
}

boost::json::object NfsClientDescription(const pb::Holder& client) {
  boost::json::object description = {
      {"ClientId", NfsClientIdText(client.client_id())},
      {"ClientName", ToValidUtf8(client.name())},
      {"ClientAddress", ToValidUtf8(client.address())},
      {"NfsVersion", client.minor_zero() ? "4.0" : "4.1+"},
      {"LeaseState", absl::AsciiStrToLower(pb::Holder::Lease_Name(client.lease()))},
      {"SecondsSinceRenewal", client.silent_ms() / 1'000}};
  if (client.uses_other_file_systems()) description["UsesOtherFileSystems"] = true;
  return description;
}

ApiError HolderError(const absl::Status& status, const pb::EfsFileSystem& file_system) {
  if (absl::IsNotFound(status)) return efs::FileSystemNotFound(file_system.id());
  if (absl::IsInvalidArgument(status)) return efs::BadRequest(std::string(status.message()));
  return ErrorOf(status);
}

}  // namespace openefs::control::api
