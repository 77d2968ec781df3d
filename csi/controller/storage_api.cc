#include "csi/controller/storage_api.h"

#include <boost/json/array.hpp>
#include <boost/json/value.hpp>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "control/web/http/json_text.h"
#include "control/web/http/uri.h"

namespace openefs::csi {
namespace {

namespace json = boost::json;
using control::PercentEncode;
using control::TextIn;

constexpr char kFileSystemsPath[] = "/2015-02-01/file-systems";

std::string ExtensionPath(const std::string& file_system, const char* rest = "") {
  return absl::StrCat("/openefs/2026-12-01/file-systems/", file_system, rest);
}

std::string SnapshotPath(const SnapshotId& id) {
  return ExtensionPath(id.file_system, "/snapshots/") + PercentEncode(id.snapshot);
}

std::vector<json::object> ObjectsIn(const json::object& parent, const char* name) {
  std::vector<json::object> objects;
  const json::value* list = parent.if_contains(name);
  if (list == nullptr || !list->is_array()) return objects;
  for (const json::value& item : list->get_array()) {
    if (item.is_object()) objects.push_back(item.get_object());
  }
  return objects;
}

int64_t WholeNumberIn(const json::object& parent, const char* name) {
  const json::value* number = parent.if_contains(name);
  json::error_code not_whole;
  return number == nullptr ? 0 : number->to_number<int64_t>(not_whole);
}

json::array TagList(const Tags& tags) {
  json::array list;
  for (const auto& [key, value] : tags) list.push_back({{"Key", key}, {"Value", value}});
  return list;
}

FileSystemInfo ReadFileSystem(const json::object& description) {
  FileSystemInfo info;
  info.id = TextIn(description, "FileSystemId");
  info.creation_token = TextIn(description, "CreationToken");
  info.state = TextIn(description, "LifeCycleState");
  for (const json::object& tag : ObjectsIn(description, "Tags")) {
    info.tags[TextIn(tag, "Key")] = TextIn(tag, "Value");
  }
  if (const json::value* copy = description.if_contains("Copy"); copy && copy->is_object()) {
    const std::string problem = TextIn(copy->get_object(), "StatusMessage");
    info.progress = absl::StrCat(" The copy is ", WholeNumberIn(copy->get_object(), "PercentDone"),
                                 "% done.", problem.empty() ? "" : " ", problem);
  }
  return info;
}

SnapshotInfo ReadSnapshot(const json::object& description) {
  return {.id = TextIn(description, "SnapshotId"),
          .name = TextIn(description, "Name"),
          .is_manual = TextIn(description, "Origin") == "manual",
          .created_s = WholeNumberIn(description, "CreationTime")};
}

std::vector<SnapshotInfo> ReadCompleteSnapshots(const json::object& reply) {
  std::vector<SnapshotInfo> snapshots;
  for (const json::object& one : ObjectsIn(reply, "Snapshots")) {
    if (TextIn(one, "LifeCycleState") == "available") snapshots.push_back(ReadSnapshot(one));
  }
  return snapshots;
}

bool IsSnapshotGone(const absl::Status& status) {
  return IsApiError(status, "SnapshotNotFound") || IsApiError(status, "FileSystemNotFound");
}

}  // namespace

std::string FileSystemInfo::Tag(const std::string& key) const {
  const auto found = tags.find(key);
  return found == tags.end() ? "" : found->second;
}

absl::StatusOr<FileSystemInfo> StorageApi::Create(const std::string& token, json::object settings,
                                                  const Tags& tags,
                                                  const std::optional<SnapshotId>& source) {
  settings["CreationToken"] = token;
  settings["Tags"] = TagList(tags);
  if (source && !source->snapshot.empty()) settings["SnapshotId"] = source->snapshot;
  const auto reply = client_.Call(
      "POST", source ? ExtensionPath(source->file_system, "/copies") : kFileSystemsPath, settings);
  if (reply.ok()) return ReadFileSystem(*reply);
  if (!IsApiError(reply.status(), "FileSystemAlreadyExists")) return reply.status();
  OPENEFS_ASSIGN_OR_RETURN(const auto existing, FindByToken(token));
  if (!existing) return absl::AbortedError("A file system of this name has just been deleted.");
  return *existing;
}

absl::StatusOr<FileSystemInfo> StorageApi::Describe(const std::string& file_system) {
  OPENEFS_ASSIGN_OR_RETURN(
      const json::object reply,
      client_.Call("GET", absl::StrCat(kFileSystemsPath, "?FileSystemId=", file_system)));
  const std::vector<json::object> found = ObjectsIn(reply, "FileSystems");
  if (found.empty()) return absl::UnavailableError("The API's reply has no file system.");
  return ReadFileSystem(found.front());
}

absl::StatusOr<std::optional<FileSystemInfo>> StorageApi::FindByToken(const std::string& token) {
  OPENEFS_ASSIGN_OR_RETURN(
      const json::object reply,
      client_.Call("GET", absl::StrCat(kFileSystemsPath, "?CreationToken=", token)));
  const std::vector<json::object> found = ObjectsIn(reply, "FileSystems");
  if (found.empty()) return std::optional<FileSystemInfo>();
  return std::optional(ReadFileSystem(found.front()));
}

absl::Status StorageApi::PutTags(const std::string& file_system, const Tags& tags) {
  json::object body;
  body["Tags"] = TagList(tags);
  return client_.Call("POST", "/2015-02-01/resource-tags/" + file_system, body).status();
}

absl::StatusOr<int64_t> StorageApi::EnforcedQuota(const std::string& file_system) {
  const auto reply = client_.Call("GET", ExtensionPath(file_system, "/quotas?Directory=%2F"));
  if (IsApiError(reply.status(), "QuotaNotFound")) return 0;
  if (!reply.ok()) return reply.status();
  for (const json::object& quota : ObjectsIn(*reply, "Quotas")) {
    if (TextIn(quota, "State") == "ACTIVE") return WholeNumberIn(quota, "MaxBytes");
  }
  return 0;
}

absl::Status StorageApi::DeleteUnused(const std::string& file_system) {
  const absl::Status status = client_.Call("DELETE", ExtensionPath(file_system)).status();
  return IsApiError(status, "FileSystemNotFound") ? absl::OkStatus() : status;
}

absl::StatusOr<SnapshotInfo> StorageApi::CreateSnapshot(const std::string& file_system,
                                                        const std::string& name,
                                                        const std::string& token) {
  OPENEFS_ASSIGN_OR_RETURN(const json::object reply,
                           client_.Call("POST", ExtensionPath(file_system, "/snapshots"),
                                        {{"Name", name}, {"ClientToken", token}}));
  return ReadSnapshot(reply);
}

absl::StatusOr<std::optional<SnapshotInfo>> StorageApi::FindSnapshot(const SnapshotId& id) {
  const auto reply = client_.Call(
      "GET", ExtensionPath(id.file_system, "/snapshots?SnapshotId=") + PercentEncode(id.snapshot));
  if (IsSnapshotGone(reply.status())) return std::optional<SnapshotInfo>();
  if (!reply.ok()) return reply.status();
  const std::vector<SnapshotInfo> found = ReadCompleteSnapshots(*reply);
  if (found.empty()) return std::optional<SnapshotInfo>();
  return std::optional(found.front());
}

absl::StatusOr<std::vector<SnapshotInfo>> StorageApi::ListSnapshots(
    const std::string& file_system) {
  OPENEFS_ASSIGN_OR_RETURN(const json::object reply,
                           client_.Call("GET", ExtensionPath(file_system, "/snapshots")));
  return ReadCompleteSnapshots(reply);
}

absl::StatusOr<SnapshotInfo> StorageApi::HoldSnapshot(const SnapshotId& id,
                                                      const std::string& holder) {
  OPENEFS_ASSIGN_OR_RETURN(const json::object reply,
                           client_.Call("PUT", SnapshotPath(id) + "/holds/" + holder));
  return ReadSnapshot(reply);
}

absl::Status StorageApi::ReleaseSnapshot(const SnapshotId& id, const std::string& holder) {
  const absl::Status status =
      client_.Call("DELETE", SnapshotPath(id) + "/holds/" + holder).status();
  return IsSnapshotGone(status) ? absl::OkStatus() : status;
}

absl::Status StorageApi::DeleteSnapshot(const SnapshotId& id) {
  const absl::Status status = client_.Call("DELETE", SnapshotPath(id)).status();
  return IsSnapshotGone(status) ? absl::OkStatus() : status;
}

}  // namespace openefs::csi
