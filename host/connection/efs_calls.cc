#include "host/connection/efs_calls.h"

#include <boost/json/serialize.hpp>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/clock.h"
#include "common/random.h"
#include "common/stop_signal.h"
#include "common/text.h"
#include "control/api/audit_fields.h"
#include "control/api/auth/permission.h"
#include "control/api/backup/actions.h"
#include "control/core/records/typed_records.h"
#include "control/core/resources/network.h"
#include "control/core/resources/security_groups.h"
#include "control/file_systems/audit/audit_log.h"
#include "host/connection/command_audit.h"
#include "host/connection/find_kms.h"
#include "host/connection/find_root_key.h"
#include "proto/efs_keys.h"

namespace openefs {
namespace {

namespace json = boost::json;

constexpr int64_t kPauseMs = 100;

// Where the action's URI or its method has each of them.
void Place(const control::ApiAction& action, const json::object& members,
           control::ApiRequest* request) {
  const std::string uri = action.uri;
  const bool in_query =
      std::string(action.method) == "GET" || std::string(action.method) == "DELETE";
  for (const auto& [name, value] : members) {
    const std::string key(name);
    if (absl::StrContains(uri, absl::StrCat("{", key, "}"))) {
      request->path[key] = ToText(value);
    } else if (in_query) {
      request->query.emplace(key, ToText(value));
    } else {
      request->body[name] = value;
    }
  }
}

const control::ApiAction& FindAction(const std::string& name) {
  const auto has_name = [&](const control::ApiAction& action) { return action.name == name; };
  const auto of_efs = absl::c_find_if(control::EfsActions(), has_name);
  if (of_efs != control::EfsActions().end()) return *of_efs;
  const auto of_backup = absl::c_find_if(control::backup::AllActions(), has_name);
  if (of_backup != control::backup::AllActions().end()) return *of_backup;
  return *absl::c_find_if(control::OpenefsActions(), has_name);
}

control::AuditRecord AuditRecordOf(const control::ApiAction& action,
                                   const control::ApiRequest& request) {
  control::AuditRecord record = NewHostAuditRecord(request.caller.account);
  record.region = request.services.network.region;
  control::AuditRestCall(request, action, record);
  const auto checks = control::AccessChecksOfRestCall(request, action);
  if (checks.ok()) control::AuditResources(*checks, record);
  return record;
}

// The events of a step go to `events`, because its outcome is that of the whole procedure.
control::ApiResult RunAudited(const control::ApiAction& action, const control::ApiRequest& request,
                              std::vector<control::AuditRecord>* events) {
  if (control::IsReadOnlyAction(action.name)) return action.run(request);
  control::AuditRecord record = AuditRecordOf(action, request);
  if (events == nullptr) control::WriteAuditRecord(request.services.metadata, record).IgnoreError();
  control::ApiResult result = action.run(request);
  control::AuditResult(result, record);
  if (events == nullptr) {
    control::WriteAuditRecord(request.services.metadata, record).IgnoreError();
  } else {
    events->push_back(std::move(record));
  }
  return result;
}

}  // namespace

std::string ToText(const json::value& value) {
  return value.is_string() ? std::string(value.get_string()) : json::serialize(value);
}

struct EfsCalls::Procedure {
  control::Draft& draft;
  std::vector<control::AuditRecord> events = {};
};

EfsCalls::EfsCalls(ClusterConnection cluster, control::Network network, std::string account)
    : cluster_(std::move(cluster)),
      records_(cluster_.client.get()),
      network_(std::move(network)),
      account_(std::move(account)) {}

absl::StatusOr<std::unique_ptr<EfsCalls>> EfsCalls::Connect(const ClusterLocation& location,
                                                            const std::string& account) {
  absl::StatusOr<ClusterConnection> cluster = ConnectToServingCluster(location);
  if (!cluster.ok()) return cluster.status();
  metadata::RecordStore records(cluster->client.get());
  absl::StatusOr<control::Network> network = control::ReadNetwork(records);
  if (!network.ok()) return network.status();
  return std::unique_ptr<EfsCalls>(new EfsCalls(*std::move(cluster), *std::move(network), account));
}

absl::Status EfsCalls::FindKeys(const ClusterLocation& location) {
  absl::StatusOr<RootKeyPtr> root_key = FindRootKey(location, records_);
  if (!root_key.ok()) return root_key.status();
  absl::StatusOr<metadata::KeyServicePtr> kms = FindKms(location);
  if (!kms.ok()) return kms.status();
  root_key_ = *std::move(root_key);
  outside_kms_ = *std::move(kms);
  return absl::OkStatus();
}

absl::StatusOr<json::object> EfsCalls::Call(const std::string& name, const json::object& members) {
  for (const auto& member : members) {
    const std::string text = ToText(member.value());
    if (!IsValidUtf8(text)) return absl::InvalidArgumentError(text + " is not valid UTF-8");
  }
  const control::ApiServices services{
      records_,         network_, limits_,         *SystemClock::Get(), *SystemRandom::Get(),
      *cluster_.client, nullptr,  root_key_.get(), outside_kms_.get()};
  control::ApiRequest request{services, {account_, "admin", ""}, {}, {}, {}};
  const control::ApiAction& action = FindAction(name);
  Place(action, members, &request);
  if (procedure_ != nullptr) request.procedure = &procedure_->draft;
  control::ApiResult result =
      RunAudited(action, request, procedure_ != nullptr ? &procedure_->events : nullptr);
  if (const auto* error = std::get_if<control::ApiError>(&result)) {
    return absl::FailedPreconditionError(absl::StrCat(error->code, ": ", error->message));
  }
  auto& reply = std::get<control::ApiReply>(result);
  return reply.body.has_value() ? std::move(reply.body->as_object()) : json::object();
}

absl::Status EfsCalls::Atomically(absl::FunctionRef<absl::Status(control::Draft&)> steps) {
  std::vector<control::AuditRecord> events;  // of the last attempt
  std::vector<std::string> announced;        // ids of the events that were written ahead
  absl::Status refusal;
  absl::Status outcome = control::DecideOrFail(records_, [&](control::Draft& draft) {
    Procedure procedure{draft};
    procedure_ = &procedure;
    refusal = steps(draft);
    procedure_ = nullptr;
    events = std::move(procedure.events);
    for (size_t i = 0; i < events.size(); ++i) {
      if (i < announced.size()) {
        events[i].id = announced[i];
      } else if (refusal.ok()) {
        control::AuditRecord ahead = events[i];
        ahead.stage = pb::AuditEvent::STARTED;
        control::WriteAuditRecord(metadata(), ahead).IgnoreError();
        announced.push_back(ahead.id);
      }
    }
    return refusal;
  });
  if (refusal.ok() && !outcome.ok()) return outcome;  // the commit may have taken effect
  for (size_t i = 0; i < events.size(); ++i) {
    const bool is_dropped = !refusal.ok() && events[i].error_code.empty();
    if (is_dropped && i >= announced.size()) continue;
    if (is_dropped) events[i].stage = pb::AuditEvent::REFUSED;
    control::WriteAuditRecord(metadata(), events[i]).IgnoreError();
  }
  return outcome;
}

absl::StatusOr<json::array> EfsCalls::List(const std::string& action, const std::string& list,
                                           json::object members) {
  json::array all;
  while (true) {
    auto page = Call(action, members);
    if (!page.ok()) return page.status();
    for (json::value& item : page->at(list).as_array()) all.push_back(std::move(item));
    // The API names the place to go on at in one of two ways.
    if (const json::value* marker = page->if_contains("NextMarker")) {
      members["Marker"] = *marker;
    } else if (const json::value* token = page->if_contains("NextToken")) {
      members["NextToken"] = *token;
    } else {
      return all;
    }
  }
}

absl::StatusOr<std::string> EfsCalls::FindFileSystem(const std::string& id_or_name) {
  if (absl::StartsWith(id_or_name, "fs-")) return id_or_name;
  std::vector<std::string> ids;
  const auto is_the_name = [&](const pb::EfsTag& tag) {
    return tag.key() == "Name" && tag.value() == id_or_name;
  };
  // DescribeFileSystems would also read each one's meter and key.
  OPENEFS_RETURN_IF_ERROR(control::ForEachParsedRecord<pb::EfsFileSystem>(
      records_, efs_keys::FileSystems(account_), [&](const pb::EfsFileSystem& each) {
        if (absl::c_any_of(each.tags(), is_the_name)) ids.push_back(each.id());
        return absl::OkStatus();
      }));
  if (ids.size() == 1) return ids.front();
  return absl::NotFoundError(ids.empty()
                                 ? absl::StrCat("there is no file system ", id_or_name)
                                 : absl::StrCat(ids.size(), " file systems have the name ",
                                                id_or_name, ": use the id (openefs fs list)"));
}

absl::StatusOr<pb::EfsFileSystem> EfsCalls::ReadFileSystem(const std::string& id) {
  control::Draft stored(records_, /*again=*/false);
  control::Draft& draft = procedure_ != nullptr ? procedure_->draft : stored;
  auto file_system = draft.Find<pb::EfsFileSystem>(efs_keys::FileSystem(account_, id));
  if (!draft.status().ok()) return draft.status();
  if (file_system) return *std::move(file_system);
  return absl::NotFoundError("there is no file system " + id);
}

absl::StatusOr<json::object> EfsCalls::AwaitFileSystem(const std::string& id, Remarks& remarks) {
  const int64_t began_ms = SystemClock::Get()->MonotonicMs();
  bool announced = false;
  while (true) {
    auto found = Call("DescribeFileSystems", {{"FileSystemId", id}});
    if (!found.ok()) return found.status();
    json::object& item = found->at("FileSystems").as_array().at(0).as_object();
    if (ToText(item.at("LifeCycleState")) == "available") return std::move(item);
    const int64_t waited_ms = SystemClock::Get()->MonotonicMs() - began_ms;
    if (waited_ms > kAvailableTimeoutMs) {
      return absl::DeadlineExceededError(
          absl::StrCat(id, " was created, but is not available after ", kAvailableTimeoutMs / 1'000,
                       " s: see `openefs cluster status`"));
    }
    if (waited_ms > kAnnounceWaitMs && !std::exchange(announced, true)) {
      remarks.Note("waiting for a control node and a metadata group to set up " + id);
    }
    StopSignal().Sleep(kPauseMs);
  }
}

absl::StatusOr<std::string> EfsCalls::FindSecurityGroup(const std::string& id_or_name) {
  if (id_or_name.starts_with("sg-")) return id_or_name;
  if (id_or_name == control::kDefaultSecurityGroup) {
    return control::DefaultSecurityGroupId(account_);
  }
  if (control::MayNameResource(id_or_name)) {
    const auto record = records_.Read(efs_keys::SecurityGroupName(account_, id_or_name));
    if (!record.ok()) return record.status();
    if (record->revision != 0) return record->value;
  }
  return absl::NotFoundError("there is no security group " + id_or_name);
}

}  // namespace openefs
