#include "control/web/object_store/s3_versions.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/web/http/xml_fields.h"

namespace openefs::control {
namespace {

std::string DecodeListedKey(const XmlFields& page, std::string key) {
  if (page.First("/ListVersionsResult/EncodingType") != "url") return key;
  std::ranges::replace(key, '+', ' ');
  return PercentDecode(key).value_or(key);
}

// Reduces the pages of ListObjectVersions to one entry for each key.
class VersionSelector {
 public:
  explicit VersionSelector(absl::Time time) : time_(time) {}

  // False: the page is malformed.
  bool AddPage(const XmlFields& page) { return AddVersions(page) && AddDeleteMarkers(page); }

  // Times may have whole seconds only. A tie between a write and a deletion keeps the object.
  PastObjects Selected(const std::string& prefix) const {
    PastObjects objects;
    for (const auto& [key, history] : keys_) {
      if (history.version.empty() || history.deleted > history.written ||
          !key.starts_with(prefix) || key.ends_with('/'))
        continue;
      objects[key.substr(prefix.size())] = {
          history.version, history.bytes,
          !history.etag.empty() && history.etag == history.current_etag};
    }
    return objects;
  }

 private:
  // The last write and the last deletion up to `time_`.
  struct History {
    absl::Time written = absl::InfinitePast();
    absl::Time deleted = absl::InfinitePast();
    std::string version;
    uint64_t bytes = 0;
    std::string etag;
    std::string current_etag;  // empty: the object is deleted now
  };

  bool AddVersions(const XmlFields& page) {
    const std::vector<std::string> keys = page.All("/ListVersionsResult/Version/Key");
    std::map<std::string, std::vector<std::string>> columns;
    for (const std::string name : {"VersionId", "IsLatest", "LastModified", "ETag", "Size"}) {
      columns[name] = page.All("/ListVersionsResult/Version/" + name);
      if (columns[name].size() != keys.size()) return false;
    }
    for (size_t i = 0; i < keys.size(); ++i) {
      History& history = keys_[DecodeListedKey(page, keys[i])];
      if (columns["IsLatest"][i] == "true") history.current_etag = columns["ETag"][i];
      absl::Time written;
      if (!absl::ParseTime(absl::RFC3339_full, columns["LastModified"][i], &written, nullptr))
        return false;
      if (written > time_ || written <= history.written) continue;  // the newest is listed first
      history.written = written;
      history.version = columns["VersionId"][i];
      history.etag = columns["ETag"][i];
      if (!absl::SimpleAtoi(columns["Size"][i], &history.bytes)) return false;
    }
    return true;
  }

  bool AddDeleteMarkers(const XmlFields& page) {
    const auto keys = page.All("/ListVersionsResult/DeleteMarker/Key");
    const auto times = page.All("/ListVersionsResult/DeleteMarker/LastModified");
    if (times.size() != keys.size()) return false;
    for (size_t i = 0; i < keys.size(); ++i) {
      absl::Time deleted;
      if (!absl::ParseTime(absl::RFC3339_full, times[i], &deleted, nullptr)) return false;
      History& history = keys_[DecodeListedKey(page, keys[i])];
      if (deleted <= time_) history.deleted = std::max(history.deleted, deleted);
    }
    return true;
  }

  const absl::Time time_;
  std::map<std::string, History> keys_;
};

class PastS3Store final : public ObjectStore {
 public:
  PastS3Store(std::unique_ptr<S3Client> client, PastObjects objects)
      : client_(std::move(client)), objects_(std::move(objects)) {}

  absl::Status Put(const std::string&, std::string) override { return Refuse(); }
  absl::Status Create(const std::string&, const std::string&) override { return Refuse(); }
  absl::Status Delete(const std::string&) override { return Refuse(); }

  absl::StatusOr<std::string> Get(const std::string& name, uint64_t offset,
                                  size_t length) override {
    const auto found = objects_.find(name);
    if (found == objects_.end()) return absl::NotFoundError(name + " has no version of that time");
    return client_->GetRange(name, "versionId=" + PercentEncode(found->second.version), offset,
                             length);
  }

  absl::Status ListWithSizes(const std::string& prefix, SizeVisitor visit) override {
    for (auto it = objects_.lower_bound(prefix);
         it != objects_.end() && it->first.starts_with(prefix); ++it) {
      OPENEFS_RETURN_IF_ERROR(visit(it->first, {it->second.bytes}));
    }
    return absl::OkStatus();
  }

  uint64_t WindowBytes(Direction direction) override { return client_->WindowBytes(direction); }

 private:
  static absl::Status Refuse() {
    return absl::PermissionDeniedError("a past state of a bucket is read-only");
  }

  const std::unique_ptr<S3Client> client_;
  const PastObjects objects_;
};

}  // namespace

absl::StatusOr<PastObjects> ListObjectsAsOf(S3Client& client, absl::Time time) {
  const std::string prefix = client.address().prefix;
  // Without the encoding, one foreign key with a control character would make the XML invalid.
  const std::string query = "versions=&encoding-type=url&prefix=" + PercentEncode(prefix);
  VersionSelector selector(time);
  std::string markers;
  for (int pages = 0; pages < kMaxS3ListPages; ++pages) {
    OPENEFS_ASSIGN_OR_RETURN(const HttpResponse response,
                             client.Send({"GET", "", query + markers}));
    const XmlFields page(response.body);
    if (!selector.AddPage(page)) break;
    if (page.First("/ListVersionsResult/IsTruncated") == "false") return selector.Selected(prefix);
    const std::string key = DecodeListedKey(page, page.First("/ListVersionsResult/NextKeyMarker"));
    const std::string version = page.First("/ListVersionsResult/NextVersionIdMarker");
    std::string next = "&key-marker=" + PercentEncode(key);
    if (!version.empty()) next += "&version-id-marker=" + PercentEncode(version);
    if (key.empty() || next == markers) break;
    markers = next;
  }
  return client.MalformedListing();
}

absl::Status RestoreObjectVersion(S3Client& client, const std::string& name,
                                  const std::string& version) {
  const S3Address address = client.address();
  const std::string source =
      absl::StrCat("/", address.bucket, "/", PercentEncode(address.prefix + name, "/"),
                   "?versionId=", PercentEncode(version));
  // Some servers refuse to copy an object onto itself unless the metadata is replaced.
  const Pairs headers = {{"x-amz-copy-source", source}, {"x-amz-metadata-directive", "REPLACE"}};
  OPENEFS_ASSIGN_OR_RETURN(const HttpResponse response, client.Send({"PUT", name, "", headers}));
  if (!XmlFields(response.body).All("/CopyObjectResult").empty()) return absl::OkStatus();
  return absl::UnavailableError(address.endpoint + " did not confirm the copy of " + name);
}

absl::StatusOr<std::unique_ptr<ObjectStore>> MakeS3StoreAsOf(S3Options options, absl::Time time,
                                                             std::shared_ptr<StopSignal> signal) {
  OPENEFS_ASSIGN_OR_RETURN(auto client, S3Client::Make(std::move(options), std::move(signal)));
  OPENEFS_ASSIGN_OR_RETURN(PastObjects objects, ListObjectsAsOf(*client, time));
  return std::make_unique<PastS3Store>(std::move(client), std::move(objects));
}

}  // namespace openefs::control
