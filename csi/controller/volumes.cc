#include "csi/controller/volumes.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "common/stop_signal.h"

namespace openefs::csi {
namespace {

// Pauses grow with the time waited, so they add an eighth to a short wait, and a long copy costs
// one request a second.
class Poll {
 public:
  explicit Poll(Deadline deadline) : deadline_(deadline), first_left_ms_(deadline.LeftMs()) {}

  // False: the deadline comes first.
  bool Pause() const {
    const int64_t left_ms = deadline_.LeftMs();
    const int64_t pause_ms = std::clamp<int64_t>((first_left_ms_ - left_ms) / 8, 10, 1'000);
    return pause_ms < left_ms && StopSignal().Sleep(pause_ms);
  }

 private:
  const Deadline deadline_;
  const int64_t first_left_ms_;
};

absl::Status CheckCapabilities(
    const google::protobuf::RepeatedPtrField<v1::VolumeCapability>& capabilities) {
  if (capabilities.empty()) return absl::InvalidArgumentError("Volume capabilities are missing.");
  for (const v1::VolumeCapability& one : capabilities)
    OPENEFS_RETURN_IF_ERROR(CheckCapability(one));
  return absl::OkStatus();
}

// The source of a clone has no snapshot.
absl::StatusOr<std::optional<SnapshotId>> SourceOf(const v1::VolumeContentSource& source) {
  if (source.has_snapshot()) {
    OPENEFS_ASSIGN_OR_RETURN(const SnapshotId id, ParseSnapshotId(source.snapshot().snapshot_id()));
    return std::optional(id);
  }
  if (!source.has_volume()) return std::optional<SnapshotId>();
  OPENEFS_ASSIGN_OR_RETURN(const VolumeId id, ParseVolumeId(source.volume().volume_id()));
  if (id.snapshot.empty() && !id.IsWholeFileSystem()) {
    return absl::InvalidArgumentError("A volume with a path or an access point cannot be cloned.");
  }
  return std::optional(SnapshotId{id.file_system, id.snapshot});
}

bool IsDeletedVolume(const FileSystemInfo& file_system) {
  return file_system.state == "deleting" || file_system.tags.contains(kDeletedVolumeTag);
}

// Whether the file system that has a request's token is what the request asks for.
absl::Status CheckSameVolume(const FileSystemInfo& file_system, const std::string& digest,
                             const v1::CapacityRange& range) {
  if (file_system.state == "deleting") {
    return absl::AbortedError(
        absl::StrCat("An earlier volume of this name, ", file_system.id, ", is being deleted."));
  }
  const auto taken = [&](const char* why) {
    return absl::AlreadyExistsError(
        absl::StrCat("The name belongs to ", file_system.id, ", which ", why, "."));
  };
  if (IsDeletedVolume(file_system)) return taken("is deleted and kept for its snapshots");
  if (file_system.Tag(kRequestTag) != digest)
    return taken("has other parameters or another source");
  const int64_t capacity = CapacityOf(file_system);
  if (capacity < range.required_bytes() ||
      (range.limit_bytes() != 0 && capacity > range.limit_bytes())) {
    return taken("has another size");
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<v1::CreateVolumeResponse> Volumes::Create(const v1::CreateVolumeRequest& request,
                                                         Deadline deadline) {
  if (request.name().empty()) return absl::InvalidArgumentError("The volume's name is missing.");
  OPENEFS_RETURN_IF_ERROR(CheckCapabilities(request.volume_capabilities()));
  OPENEFS_ASSIGN_OR_RETURN(const int64_t capacity, ChooseCapacity(request.capacity_range()));
  OPENEFS_ASSIGN_OR_RETURN(VolumeSettings settings, ReadVolumeSettings(request));
  OPENEFS_ASSIGN_OR_RETURN(const auto source, SourceOf(request.volume_content_source()));

  const bool needs_no_copy = source && !source->snapshot.empty() &&
                             std::ranges::all_of(request.volume_capabilities(), IsReadOnly);
  v1::CreateVolumeResponse response;
  OPENEFS_ASSIGN_OR_RETURN(
      *response.mutable_volume(),
      needs_no_copy ? RestoreReadOnly(request.name(), *source, capacity)
                    : CreateWritable(request, source, std::move(settings), capacity, deadline));
  if (source)
    *response.mutable_volume()->mutable_content_source() = request.volume_content_source();
  Log(LogLevel::kInfo, "csi.volume_created",
      {{"name", request.name()}, {"volume", response.volume().volume_id()}});
  return response;
}

absl::StatusOr<v1::Volume> Volumes::RestoreReadOnly(const std::string& name,
                                                    const SnapshotId& source, int64_t capacity) {
  const std::string holder = ownership_.TokenOf(name);
  OPENEFS_ASSIGN_OR_RETURN(const SnapshotInfo snapshot, api_.HoldSnapshot(source, holder));
  if (snapshot.name.empty()) {
    OPENEFS_RETURN_IF_ERROR(api_.ReleaseSnapshot(source, holder));
    return absl::InvalidArgumentError("A snapshot without a name cannot be mounted, only copied.");
  }
  v1::Volume volume;
  volume.set_volume_id(ReadOnlyRestoreId({source.file_system, snapshot.id}, holder));
  volume.set_capacity_bytes(capacity);
  (*volume.mutable_volume_context())[kSnapshotNameKey] = snapshot.name;
  return volume;
}

absl::StatusOr<v1::Volume> Volumes::CreateWritable(const v1::CreateVolumeRequest& request,
                                                   const std::optional<SnapshotId>& source,
                                                   VolumeSettings settings, int64_t capacity,
                                                   Deadline deadline) {
  // The token comes first, because a retry must succeed after its source has changed or gone.
  const std::string token = ownership_.TokenOf(request.name());
  OPENEFS_ASSIGN_OR_RETURN(std::optional<FileSystemInfo> file_system, api_.FindByToken(token));
  // A deleted volume keeps its token until its files are gone.
  const Poll poll(deadline);
  while (file_system && file_system->state == "deleting" && poll.Pause()) {
    OPENEFS_ASSIGN_OR_RETURN(file_system, api_.FindByToken(token));
  }
  if (!file_system) {
    if (source && source->snapshot.empty())
      OPENEFS_RETURN_IF_ERROR(CheckCloneFits(source->file_system, capacity));
    settings.tags[kClusterTag] = ownership_.cluster();
    settings.tags[kRequestTag] = settings.digest;
    settings.tags[kCapacityTag] = absl::StrCat(capacity);
    OPENEFS_ASSIGN_OR_RETURN(file_system,
                             api_.Create(token, settings.members, settings.tags, source));
  }
  OPENEFS_RETURN_IF_ERROR(CheckSameVolume(*file_system, settings.digest, request.capacity_range()));
  OPENEFS_RETURN_IF_ERROR(AwaitAvailable(*file_system, deadline));
  v1::Volume volume;
  volume.set_volume_id(file_system->id);
  volume.set_capacity_bytes(CapacityOf(*file_system));
  return volume;
}

absl::Status Volumes::CheckCloneFits(const std::string& source, int64_t capacity) {
  OPENEFS_ASSIGN_OR_RETURN(const FileSystemInfo original, Find(source));
  if (CapacityOf(original) <= capacity) return absl::OkStatus();
  return absl::OutOfRangeError(
      absl::StrCat("A clone of ", source, " needs at least ", CapacityOf(original), " bytes."));
}

// An available file system enforces the quota of its tags. Kubernetes forgets a volume after a
// final error, so there is none here while the file system remains.
absl::Status Volumes::AwaitAvailable(FileSystemInfo file_system, Deadline deadline) {
  const Poll poll(deadline);
  while (file_system.state == "creating" && poll.Pause()) {
    absl::StatusOr<FileSystemInfo> now = api_.Describe(file_system.id);
    if (!now.ok()) return absl::UnavailableError(now.status().message());
    file_system = *std::move(now);
  }
  if (file_system.state == "available" || file_system.state == "updating") return absl::OkStatus();
  if (file_system.state != "error") {
    return absl::AbortedError(
        absl::StrCat(file_system.id, " is still ", file_system.state, ".", file_system.progress));
  }
  const std::string failure =
      absl::StrCat("Creating ", file_system.id, " failed.", file_system.progress);
  // The next attempt starts anew.
  return api_.DeleteUnused(file_system.id).ok() ? absl::InternalError(failure)
                                                : absl::UnavailableError(failure);
}

absl::Status Volumes::Delete(const v1::DeleteVolumeRequest& request) {
  const absl::StatusOr<VolumeId> id = ParseVolumeId(request.volume_id());
  if (!id.ok()) return absl::IsNotFound(id.status()) ? absl::OkStatus() : id.status();
  if (!id->snapshot.empty()) {
    if (!ownership_.OwnsToken(id->holder)) return NotOurs(request.volume_id());
    return api_.ReleaseSnapshot({id->file_system, id->snapshot}, id->holder);
  }
  const absl::StatusOr<FileSystemInfo> file_system = api_.Describe(id->file_system);
  if (IsApiError(file_system.status(), "FileSystemNotFound")) return absl::OkStatus();
  OPENEFS_RETURN_IF_ERROR(file_system.status());
  // Another spelling of the id is a static volume, which only borrows the file system.
  if (request.volume_id() != file_system->id || !ownership_.Owns(*file_system))
    return NotOurs(request.volume_id());

  absl::Status status = api_.DeleteUnused(file_system->id);
  if (IsApiError(status, "FileSystemHasSnapshots"))
    status = KeepForSnapshots(file_system->id, status);
  if (status.ok()) Log(LogLevel::kInfo, "csi.volume_deleted", {{"volume", file_system->id}});
  // Deletion protection is a BadRequest.
  return absl::IsInvalidArgument(status) ? absl::FailedPreconditionError(status.message()) : status;
}

absl::Status Volumes::KeepForSnapshots(const std::string& file_system,
                                       const absl::Status& refusal) {
  OPENEFS_ASSIGN_OR_RETURN(const auto snapshots, api_.ListSnapshots(file_system));
  // Nothing would tell the driver when somebody else's snapshot is deleted, so Kubernetes must
  // keep the volume and try again.
  const auto foreign = std::ranges::find_if(
      snapshots, [&](const SnapshotInfo& one) { return one.is_manual && !ownership_.Owns(one); });
  if (foreign != snapshots.end()) {
    return absl::FailedPreconditionError(absl::StrCat(
        file_system, " has the snapshot '", foreign->name,
        "', which Kubernetes did not take. Delete it with `openefs snapshot delete`."));
  }
  if (std::ranges::none_of(snapshots, &SnapshotInfo::is_manual)) return refusal;
  OPENEFS_RETURN_IF_ERROR(api_.PutTags(file_system, {{kDeletedVolumeTag, "true"}}));
  // The last snapshot's deletion may have looked for the tag just before.
  return Collect(file_system);
}

absl::Status Volumes::Collect(const std::string& file_system) {
  const absl::StatusOr<FileSystemInfo> found = api_.Describe(file_system);
  if (IsApiError(found.status(), "FileSystemNotFound")) return absl::OkStatus();
  OPENEFS_RETURN_IF_ERROR(found.status());
  if (!ownership_.Owns(*found) || !found->tags.contains(kDeletedVolumeTag)) return absl::OkStatus();
  absl::Status status = api_.DeleteUnused(file_system);
  if (status.ok()) return status;
  if (IsApiError(status, "FileSystemMounted")) {
    // After an error Kubernetes would try again, and succeed when the pod next restarts.
    Log(LogLevel::kWarning, "csi.mounted_volume_kept", {{"volume", file_system}});
    return absl::OkStatus();
  }
  // The deletion of our last snapshot comes back here. Without one, the caller must try again.
  OPENEFS_ASSIGN_OR_RETURN(const auto snapshots, api_.ListSnapshots(file_system));
  const auto is_ours = [&](const SnapshotInfo& one) { return ownership_.Owns(one); };
  return std::ranges::any_of(snapshots, is_ours) ? absl::OkStatus() : status;
}

absl::StatusOr<v1::ControllerExpandVolumeResponse> Volumes::Expand(
    const v1::ControllerExpandVolumeRequest& request, Deadline deadline) {
  if (!request.has_capacity_range()) return absl::InvalidArgumentError("The new size is missing.");
  OPENEFS_ASSIGN_OR_RETURN(const VolumeId id, ParseVolumeId(request.volume_id()));
  OPENEFS_ASSIGN_OR_RETURN(const int64_t capacity, ChooseCapacity(request.capacity_range()));
  v1::ControllerExpandVolumeResponse response;
  response.set_capacity_bytes(capacity);
  if (!id.snapshot.empty()) return response;  // a read-only restore has no quota
  if (request.volume_id() != id.file_system) return NotOurs(request.volume_id());

  OPENEFS_RETURN_IF_ERROR(expansions_.Run(id.file_system, deadline, [=, this] {
    return RaiseQuota(id.file_system, capacity, deadline);
  }));
  OPENEFS_ASSIGN_OR_RETURN(const FileSystemInfo file_system, Find(id.file_system));
  response.set_capacity_bytes(std::max(capacity, CapacityOf(file_system)));
  return response;
}

absl::Status Volumes::RaiseQuota(const std::string& file_system, int64_t capacity,
                                 Deadline deadline) {
  OPENEFS_ASSIGN_OR_RETURN(const FileSystemInfo found, Find(file_system));
  if (!ownership_.Owns(found)) return NotOurs(file_system);
  if (CapacityOf(found) == 0) return absl::OkStatus();  // an administrator has lifted the limit
  if (CapacityOf(found) < capacity) {
    OPENEFS_RETURN_IF_ERROR(api_.PutTags(file_system, {{kCapacityTag, absl::StrCat(capacity)}}));
  }
  const Poll poll(deadline);
  do {
    OPENEFS_ASSIGN_OR_RETURN(const int64_t enforced, api_.EnforcedQuota(file_system));
    if (enforced >= capacity) return absl::OkStatus();
  } while (poll.Pause());
  return absl::AbortedError(absl::StrCat("The new quota of ", file_system, " is not active yet."));
}

absl::StatusOr<v1::ValidateVolumeCapabilitiesResponse> Volumes::Validate(
    const v1::ValidateVolumeCapabilitiesRequest& request) {
  const auto& capabilities = request.volume_capabilities();
  absl::Status supported = CheckCapabilities(capabilities);
  if (capabilities.empty()) return supported;
  OPENEFS_ASSIGN_OR_RETURN(const VolumeId id, ParseVolumeId(request.volume_id()));
  if (id.snapshot.empty()) {
    OPENEFS_RETURN_IF_ERROR(Find(id.file_system).status());
  } else {
    OPENEFS_ASSIGN_OR_RETURN(const auto snapshot, api_.FindSnapshot({id.file_system, id.snapshot}));
    if (!snapshot) return absl::NotFoundError("The volume's snapshot does not exist.");
    if (!std::ranges::all_of(capabilities, IsReadOnly))
      supported.Update(absl::InvalidArgumentError("The volume is read-only."));
  }
  v1::ValidateVolumeCapabilitiesResponse response;
  response.set_message(std::string(supported.message()));
  if (supported.ok()) *response.mutable_confirmed()->mutable_volume_capabilities() = capabilities;
  return response;
}

absl::StatusOr<FileSystemInfo> Volumes::Find(const std::string& file_system) {
  OPENEFS_ASSIGN_OR_RETURN(FileSystemInfo found, api_.Describe(file_system));
  if (!IsDeletedVolume(found)) return found;
  return absl::NotFoundError(absl::StrCat("The volume ", file_system, " is deleted."));
}

absl::Status Volumes::NotOurs(const std::string& volume) const {
  return absl::FailedPreconditionError(absl::StrCat("The driver leaves ", volume,
                                                    " alone, because cluster ",
                                                    ownership_.cluster(), " did not create it."));
}

}  // namespace openefs::csi
