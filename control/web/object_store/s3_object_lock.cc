#include "control/web/object_store/s3_object_lock.h"

#include <cstdint>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "control/web/http/xml.h"
#include "control/web/http/xml_fields.h"

namespace openefs::control {
namespace {

bool IsRetainedUntil(S3Client& client, const std::string& name, absl::Time wanted) {
  const absl::StatusOr<HttpResponse> response = client.Send({"GET", name, "retention="});
  if (!response.ok()) return false;
  const std::string date = XmlFields(response->body).First("/Retention/RetainUntilDate");
  absl::Time until;
  return absl::ParseTime(absl::RFC3339_full, date, &until, nullptr) && until >= wanted;
}

}  // namespace

absl::StatusOr<ObjectRetention> ReadDefaultRetention(S3Client& client, absl::Time now) {
  OPENEFS_ASSIGN_OR_RETURN(const HttpResponse response, client.Send({"GET", "", "object-lock="}));
  const XmlFields fields(response.body);
  const std::string rule = "/ObjectLockConfiguration/Rule/DefaultRetention/";
  const auto number = [&](const char* unit) -> int64_t {
    uint32_t value = 0;
    return absl::SimpleAtoi(fields.First(rule + unit), &value) ? value : 0;
  };
  const int64_t days = number("Days") + 365 * number("Years");
  if (days == 0)
    return absl::FailedPreconditionError("the bucket has no default Object Lock retention");
  return ObjectRetention{fields.First(rule + "Mode"),
                         absl::FromUnixSeconds(absl::ToUnixSeconds(now)) + absl::Hours(24 * days)};
}

absl::Status ExtendRetention(S3Client& client, const std::string& name,
                             const ObjectRetention& retention) {
  const std::string until =
      absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", retention.until, absl::UTCTimeZone());
  const std::string body = absl::StrCat(
      R"(<Retention xmlns="http://s3.amazonaws.com/doc/2006-03-01/">)",
      XmlText("Mode", retention.mode), XmlText("RetainUntilDate", until), "</Retention>");
  const absl::Status status =
      client.Send({"PUT", name, "retention=", {{"content-type", "application/xml"}}, body})
          .status();
  if (status.ok() || absl::IsUnavailable(status)) return status;
  // Servers differ in how they refuse a shorter retention, or one for a delete marker.
  if (IsRetainedUntil(client, name, retention.until)) return absl::OkStatus();
  const absl::Status read = client.GetRange(name, "", 0, 1).status();
  return absl::IsNotFound(read) ? read : status;
}

}  // namespace openefs::control
