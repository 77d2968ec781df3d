#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "common/acl/stored.h"
#include "common/acl/text.h"
#include "common/text.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"
#include "control/api/openefs/actions.h"
#include "control/core/resources/metadata_error.h"
#include "control/file_systems/audit/file_events.h"

namespace openefs::control::api {
namespace {

constexpr int64_t kMaxListedFileEvents = 1'000;

// By pb::FileAuditEvent::Kind.
constexpr std::array<absl::string_view, pb::FileAuditEvent::Kind_ARRAYSIZE> kFileEventNames = {
    "unknown", "mount", "unmount", "create", "link", "remove", "rename", "permissions"};

std::string FileEventTime(uint64_t time_ns) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%E6SZ",
                          absl::FromUnixNanos(static_cast<int64_t>(time_ns)), absl::UTCTimeZone());
}

// As FileEventQuery wants it. Nothing: it has "..".
std::optional<std::string> NormalizeEventPath(const std::string& given) {
  std::string path;
  for (const absl::string_view name : absl::StrSplit(given, '/', absl::SkipEmpty())) {
    if (name == "..") return std::nullopt;
    if (name != ".") absl::StrAppend(&path, "/", name);
  }
  return path;
}

std::variant<FileEventQuery, ApiError> ReadFileEventQuery(const efs::Input& input) {
  FileEventQuery query;
  const auto path = NormalizeEventPath(input.Has("FilePathBytes") ? input.Bytes("FilePathBytes")
                                                                  : input.Text("FilePath"));
  if (!path) return efs::BadRequest("The path must not contain `..`.");
  query.path = *path;
  if (input.Has("FileEvent")) {
    query.kind = static_cast<pb::FileAuditEvent::Kind>(
        std::ranges::find(kFileEventNames, absl::string_view(input.Text("FileEvent"))) -
        kFileEventNames.begin());
  }
  if (input.Has("Uid")) query.uid = static_cast<uint32_t>(input.Number("Uid"));
  if (input.Has("Inode") && !absl::SimpleAtoi(input.Text("Inode"), &query.inode.emplace()))
    return efs::BadRequest("Inode must be a number of up to 64 bits.");
  query.address = input.Text("ClientAddress");
  query.oldest_ns =
      static_cast<uint64_t>(absl::ToUnixNanos(absl::FromUnixSeconds(input.Number("StartTime"))));
  if (input.Has("NextToken") && !absl::SimpleAtoi(input.Text("NextToken"), &query.newest_ns))
    return efs::BadRequest("NextToken is not from an earlier reply.");
  if (input.Has("MaxResults"))
    query.limit = static_cast<size_t>(std::min(input.Number("MaxResults"), kMaxListedFileEvents));
  return query;
}

// Leaves out what is empty. Text that is not UTF-8 also comes in base64.
void AddEventText(boost::json::object& event, const std::string& name, const std::string& bytes) {
  if (!bytes.empty()) event[name] = ToValidUtf8(bytes);
  if (!IsValidUtf8(bytes)) event[name + "Bytes"] = absl::Base64Escape(bytes);
}

boost::json::object DescribePermissions(const pb::FileAuditEvent::Permissions& permissions) {
  boost::json::object described = {{"Mode", absl::StrFormat("%04o", permissions.mode())},
                                   {"Uid", permissions.uid()},
                                   {"Gid", permissions.gid()}};
  if (const acl::Acls acls = acl::AclsOf(permissions); acls.IsExtended())
    described["Acl"] = acl::ShortText(acls);
  return described;
}

boost::json::object DescribeFileEvent(const FileEvent& found) {
  const pb::FileAuditEvent& record = found.record;
  const auto kind = static_cast<size_t>(record.kind());
  boost::json::object event = {
      {"Time", FileEventTime(record.time_ns())},
      {"Event", std::string(kFileEventNames[kind < kFileEventNames.size() ? kind : 0])}};
  AddEventText(event, "Path", found.path);
  AddEventText(event, "NewPath", found.new_path);
  if (record.lacks_name()) event["NameUnknown"] = true;
  if (record.replaced()) event["Replaced"] = true;
  if (record.has_path()) {
    event["FileType"] = pb::FileType_Name(record.type());
    event["Inode"] = std::to_string(record.inode());  // beyond 2^53
  }
  if (record.has_old_permissions()) event["Old"] = DescribePermissions(record.old_permissions());
  if (record.has_permissions()) event["New"] = DescribePermissions(record.permissions());
  event["Uid"] = record.uid();
  event["Gid"] = record.gid();
  if (record.client().has_claimed_uid()) event["ClaimedUid"] = record.client().claimed_uid();
  AddEventText(event, "ClientAddress", record.client().address());
  AddEventText(event, "ClientName", record.client_name());
  AddEventText(event, "AccessPointId", record.client().access_point());
  AddEventText(event, "Principal", record.client().principal());
  return event;
}

boost::json::object DescribeFileAudit(const pb::EfsFileSystem& file_system,
                                      const FileAuditTotals& totals) {
  boost::json::object log = {{"Enabled", file_system.file_audit()},
                             {"SizeMib", file_system.file_audit_mib()},
                             {"UsedBytes", totals.bytes},
                             {"DroppedEvents", totals.dropped}};
  if (totals.dropped > 0) log["LastDropped"] = FileEventTime(totals.last_dropped_ns);
  if (totals.overwritten_before_ns > 0)
    log["OverwrittenBefore"] = FileEventTime(totals.overwritten_before_ns);
  return log;
}

}  // namespace

ApiResult ListFileEvents(const efs::Call& call) {
  const std::string id = call.input.Text("FileSystemId");
  const auto file_system = efs::FindFileSystem(call, id);
  if (!file_system) return efs::FileSystemNotFound(id);
  const auto query = ReadFileEventQuery(call.input);
  if (const auto* error = std::get_if<ApiError>(&query)) return *error;
  absl::StatusOr<FileEventPage> page = FileEventPage();
  // Without a size it has never had a log, and its group may be too old to be asked.
  if (file_system->file_audit_mib() != 0) {
    page = SearchFileEvents(call.services.metadata, file_system->fs_id(),
                            std::get<FileEventQuery>(query));
  }
  if (!page.ok()) return ErrorOf(page.status());
  boost::json::array events;
  for (const FileEvent& event : page->events) events.push_back(DescribeFileEvent(event));
  boost::json::object reply;
  reply["Log"] = DescribeFileAudit(*file_system, page->totals);
  reply["Events"] = std::move(events);
  if (const auto next_ns = page->next_ns) reply["NextToken"] = std::to_string(*next_ns);
  return efs::Reply(200, std::move(reply));
}

}  // namespace openefs::control::api
