// Only a single answer is sure to come from a single server. A listing that needs several answers
// therefore ties each to the next by a link: a new, tiny object that both of them show.
#include "control/web/object_store/s3_listing.h"

#include <algorithm>
#include <iterator>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/assign_or_return.h"
#include "common/clock.h"
#include "common/random.h"
#include "common/return_if_error.h"
#include "control/web/http/xml_fields.h"
#include "control/web/object_store/s3_lifecycle.h"

namespace openefs::control {
namespace {

// No other object has a dot in its name, so no reader takes a link for one of its own.
constexpr char kLinkTag[] = ".link-";
// A link's name counts down to this time, so links that were left behind sort after a new one and
// cannot push it off its page.
constexpr int64_t kLinkEndMs = 9'999'999'999'999;
// A wrong clock can only fail a listing under way, which is then repeated.
constexpr int64_t kAbandonedLinkMs = 24 * 3'600'000;
// Pages normally have 1,000 names. Much shorter ones have no room for two links, and are joined.
constexpr size_t kLeastNamesInAnswer = 16;

struct ListAnswer {
  ObjectStore::Page names;  // of objects and folders
  bool is_last = false;
};

absl::StatusOr<ListAnswer> ReadListAnswer(S3Client& client, const S3ListRequest& request,
                                          size_t least_names) {
  ListAnswer answer;
  std::string token;
  for (int pages = 0; pages < kMaxS3ListPages; ++pages) {
    OPENEFS_ASSIGN_OR_RETURN(const S3ListPage page, ReadS3ListPage(client, request, token));
    answer.names.insert(page.objects.begin(), page.objects.end());
    for (const std::string& folder : page.folders) answer.names[folder];
    token = page.next;
    answer.is_last = token.empty();
    if (answer.is_last || answer.names.size() >= least_names) return answer;
  }
  return client.MalformedListing();
}

bool IsAbandonedLink(const std::string& name) {
  const std::pair<std::string, std::string> parts = absl::StrSplit(name, kLinkTag);
  int64_t left_ms = 0;
  return absl::SimpleAtoi(parts.second.substr(0, parts.second.find('-')), &left_ms) &&
         left_ms > kLinkEndMs - SystemClock::Get()->WallMs() + kAbandonedLinkMs;
}

// The first name behind all that `folder` holds. '0' follows the slash.
std::string BehindFolder(const std::string& folder) {
  return folder.substr(0, folder.size() - 1) + "0";
}

// Where the next answer begins: late in this one, with room for objects that arrive meanwhile.
// Behind a wanted folder, each other folder is one name, so a listing does not grow with them.
S3ListRequest NextListRequest(S3ListRequest request, const ListAnswer& answer,
                              const std::string& wanted) {
  const std::string& name =
      std::next(answer.names.begin(), std::ssize(answer.names) * 7 / 8)->first;
  if (!request.folds_folders && wanted.ends_with('/') && name > BehindFolder(wanted))
    return {request.prefix, BehindFolder(wanted), /*folds_folders=*/true};
  request.after = name.ends_with('/') ? BehindFolder(name) : name;
  return request;
}

}  // namespace

absl::StatusOr<S3ListPage> ReadS3ListPage(S3Client& client, const S3ListRequest& request,
                                          const std::string& token) {
  const std::string root = client.address().prefix;
  const std::string prefix = root + request.prefix;
  std::string query = "list-type=2&prefix=" + PercentEncode(prefix);
  if (request.folds_folders) query += "&delimiter=%2F";
  if (!token.empty()) query += "&continuation-token=" + PercentEncode(token);
  if (token.empty() && !request.after.empty())
    query += "&start-after=" + PercentEncode(root + request.after);
  OPENEFS_ASSIGN_OR_RETURN(const HttpResponse response, client.Send({"GET", "", query}));
  const XmlFields xml(response.body);
  const std::vector<std::string> keys = xml.All("/ListBucketResult/Contents/Key");
  const std::vector<std::string> sizes = xml.All("/ListBucketResult/Contents/Size");
  const std::vector<std::string> classes = xml.All("/ListBucketResult/Contents/StorageClass");
  if (sizes.size() != keys.size()) return client.MalformedListing();
  const bool has_offline_class = !std::ranges::all_of(classes, IsOnlineClass);
  S3ListPage page;
  for (size_t i = 0; i < keys.size(); ++i) {
    ListedObject object;
    if (!absl::SimpleAtoi(sizes[i], &object.bytes)) return client.MalformedListing();
    // If only some objects have a class, it is unknown which.
    object.may_be_archived =
        classes.size() == keys.size() ? !IsOnlineClass(classes[i]) : has_offline_class;
    if (keys[i].starts_with(prefix) && !keys[i].ends_with('/'))
      page.objects.emplace_back(keys[i].substr(root.size()), object);
  }
  for (const std::string& folder : xml.All("/ListBucketResult/CommonPrefixes/Prefix")) {
    if (folder.starts_with(prefix)) page.folders.push_back(folder.substr(root.size()));
  }
  if (xml.First("/ListBucketResult/IsTruncated") == "false") return page;
  page.next = xml.First("/ListBucketResult/NextContinuationToken");
  if (page.next.empty() || page.next == token) return client.MalformedListing();
  return page;
}

absl::StatusOr<ObjectStore::Page> ListS3Together(S3Client& client, const std::string& prefix,
                                                 const std::string& after,
                                                 const std::string& marks) {
  std::vector<std::string> links;
  const absl::Cleanup remove_links = [&] {
    for (const std::string& link : links) client.Send({"DELETE", link}).IgnoreError();
  };
  S3ListRequest request{{prefix.begin(), std::ranges::mismatch(prefix, marks).in1}, after};
  // Somewhat before the wanted folder: SeaweedFS skips a folder whose own name it starts after.
  if (request.prefix != prefix)
    request.after = std::max(after, prefix.substr(0, prefix.size() - 2));
  ObjectStore::Page found;
  std::vector<std::string> expected;  // the links that the present answer must show
  for (int answers = 0; answers < kMaxS3ListPages; ++answers) {
    OPENEFS_ASSIGN_OR_RETURN(ListAnswer answer,
                             ReadListAnswer(client, request, kLeastNamesInAnswer));
    S3ListRequest next;
    if (!answer.is_last) {
      next = NextListRequest(request, answer, prefix);
      links.push_back(absl::StrCat(next.after, kLinkTag, kLinkEndMs - SystemClock::Get()->WallMs(),
                                   "-", SystemRandom::Get()->Next64()));
      const absl::Status put = client.Send({"PUT", links.back(), "", {}, "link"}).status();
      // A full store gets room only by a prune, which must list it.
      const bool is_full = absl::IsResourceExhausted(put);
      if (!is_full) OPENEFS_RETURN_IF_ERROR(put);
      if (!is_full) expected.push_back(links.back());
      OPENEFS_ASSIGN_OR_RETURN(
          answer, ReadListAnswer(client, request, is_full ? SIZE_MAX : kLeastNamesInAnswer));
    }
    if (!std::ranges::all_of(expected, [&](auto& link) { return answer.names.contains(link); }))
      return absl::UnavailableError("different servers have answered one listing");
    for (const auto& [name, object] : answer.names) {
      if (!answer.is_last && name > next.after) break;
      if (IsAbandonedLink(name)) links.push_back(name);
      if (name.ends_with('/') || name.find(kLinkTag) != std::string::npos) continue;
      if (name.starts_with(marks) || (name.starts_with(prefix) && name > after))
        found[name] = object;
    }
    if (answer.is_last) return found;
    expected = {expected.back()};
    request = next;
  }
  return client.MalformedListing();
}

}  // namespace openefs::control
