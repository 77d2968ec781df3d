#include "server/exports/access_point.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "metadata/client/metadata_client.h"
#include "metadata/client/routing.h"
#include "proto/efs_keys.h"
#include "server/nfs4/services.h"
#include "server/rpc/await.h"

namespace openefs::nfs4 {
namespace {

using boost::asio::awaitable;
using Request = std::unique_ptr<pb::SegmentRequest>;
using Response = std::unique_ptr<pb::SegmentResponse>;
using Path = std::vector<std::string>;

// Of directories above the root that are missing: they may be above the roots of others, too, so
// they belong to nobody in particular.
constexpr uint32_t kParentMode = 0755;

absl::Status Denied(const std::string& why) { return absl::PermissionDeniedError(why); }

// What the segment's last operation that ran has answered, and how many did.
struct Answer {
  pb::OperationResult last;
  size_t count = 0;
};

awaitable<absl::StatusOr<Answer>> Ask(Services& services, Request request) {
  auto response = co_await rpc::Await<absl::StatusOr<Response>>(
      [&](auto done) { services.metadata().Execute(std::move(request), std::move(done)); });
  if (!response.ok()) co_return response.status();
  const int count = (*response)->results_size();
  if (count == 0) co_return absl::InternalError("no results");
  Answer answer{(*response)->results(count - 1), static_cast<size_t>(count)};
  if (answer.last.error() == pb::FS_DELAY) co_return absl::UnavailableError("no quorum");
  co_return answer;
}

awaitable<absl::StatusOr<pb::EfsAccessPoint>> Read(Services& services,
                                                   const pb::EfsFileSystem& file_system,
                                                   const std::string& id) {
  auto request = std::make_unique<pb::SegmentRequest>();
  request->set_group(kSystemGroup);
  request->add_operations()->mutable_read_records()->add_keys(
      efs_keys::AccessPoint(file_system.account(), id));
  const absl::StatusOr<Answer> answer = co_await Ask(services, std::move(request));
  if (!answer.ok()) co_return answer.status();
  const auto& records = answer->last.records().records();
  pb::EfsAccessPoint point;
  const bool there = !records.empty() && point.ParseFromString(records[0].value()) &&
                     point.state() != pb::EFS_DELETING && point.file_system() == file_system.id();
  if (!there) co_return Denied(absl::StrCat(file_system.id(), " has no access point ", id));
  co_return point;
}

// As root, from the file system's root along the first `count` names.
Request Walk(FileSystemId file_system, const Path& path, size_t count) {
  auto request = std::make_unique<pb::SegmentRequest>();
  metadata::RouteToFileSystem(file_system, request.get());
  request->mutable_credentials();
  request->add_operations()->mutable_put_root()->set_fs_id(file_system);
  for (size_t i = 0; i < count; ++i) {
    request->add_operations()->mutable_lookup()->set_name(path[i]);
  }
  return request;
}

// The root itself gets the owner and the mode that the access point says, in the same step.
pb::AttributeChange AttributesOf(const pb::EfsCreationInfo& info, bool is_root) {
  pb::AttributeChange attributes;
  attributes.set_mode(is_root ? info.permissions() : kParentMode);
  if (is_root) {
    attributes.set_uid(info.owner_uid());
    attributes.set_gid(info.owner_gid());
  }
  return attributes;
}

// Makes path[missing]. OK also if somebody else was faster: whoever looks again sees what is there.
awaitable<absl::Status> Make(Services& services, FileSystemId file_system, const Path& path,
                             size_t missing, const pb::EfsCreationInfo& info) {
  Request request = Walk(file_system, path, missing);
  pb::Create& create = *request->add_operations()->mutable_create();
  create.set_type(pb::DIRECTORY);
  create.set_name(path[missing]);
  *create.mutable_attributes() = AttributesOf(info, missing + 1 == path.size());
  const absl::StatusOr<Answer> answer = co_await Ask(services, std::move(request));
  if (!answer.ok()) co_return answer.status();
  const pb::FsError error = answer->last.error();
  if (error == pb::FS_OK || error == pb::FS_EXIST || error == pb::FS_NOENT) {
    co_return absl::OkStatus();
  }
  co_return Denied(absl::StrCat("cannot create its root directory: ", pb::FsError_Name(error)));
}

awaitable<absl::StatusOr<pb::FileRef>> OpenRoot(Services& services, FileSystemId file_system,
                                                const pb::EfsAccessPoint& point) {
  const Path path = absl::StrSplit(point.root_path(), '/', absl::SkipEmpty());
  // Each name takes a look and a step. Beyond that somebody removes what is made.
  for (size_t looks = 0; looks <= 2 * path.size(); ++looks) {
    Request request = Walk(file_system, path, path.size());
    request->add_operations()->mutable_get_attr();
    const absl::StatusOr<Answer> answer = co_await Ask(services, std::move(request));
    if (!answer.ok()) co_return answer.status();
    const pb::FsError error = answer->last.error();
    const pb::Attributes& found = answer->last.attributes();
    if (error == pb::FS_OK && found.type() == pb::DIRECTORY) co_return found.file();
    if (error != pb::FS_NOENT || !point.has_creation_info()) {
      co_return Denied(absl::StrCat("there is no directory ", point.root_path(),
                                    ", the root of the access point"));
    }
    // The last result is that of the name that is missing, the first that of the root.
    const size_t missing = answer->count - 2;
    const absl::Status made =
        co_await Make(services, file_system, path, missing, point.creation_info());
    if (!made.ok()) co_return made;
  }
  co_return absl::UnavailableError("the access point's root directory keeps being removed");
}

pb::Credentials CredentialsOf(const pb::EfsPosixUser& user) {
  pb::Credentials credentials;
  credentials.set_uid(user.uid());
  credentials.set_gid(user.gid());
  *credentials.mutable_gids() = user.secondary_gids();
  return credentials;
}

}  // namespace

awaitable<absl::Status> EnterAccessPoint(Services& services, const pb::EfsFileSystem& file_system,
                                         Arrival* arrival) {
  const auto point = co_await Read(services, file_system, arrival->access_point);
  if (!point.ok()) co_return point.status();
  const auto root = co_await OpenRoot(services, file_system.fs_id(), *point);
  if (!root.ok()) co_return root.status();
  arrival->root = *root;
  arrival->root_path = point->root_path();
  if (point->has_posix_user()) arrival->identity = CredentialsOf(point->posix_user());
  co_return absl::OkStatus();
}

}  // namespace openefs::nfs4
