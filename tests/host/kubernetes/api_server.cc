#include "tests/host/kubernetes/api_server.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/check.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/random.h"

namespace openefs {
namespace {

// RFC 7386.
boost::json::value Patched(boost::json::value target, const boost::json::value& patch) {
  if (!patch.is_object()) return patch;
  boost::json::object& object = target.is_object() ? target.get_object() : target.emplace_object();
  for (const auto& field : patch.get_object()) {
    if (field.value().is_null()) {
      object.erase(field.key());
    } else {
      boost::json::value& member = object[field.key()];
      member = Patched(member, field.value());
    }
  }
  return target;
}

}  // namespace

KubernetesServer::KubernetesServer()
    : server_(
          {{"127.0.0.1"}, 0, {.threads = 1}},
          [this](const auto& request) { return Answer(request); }, SystemClock::Get(),
          SystemRandom::Get()) {
  OPENEFS_CHECK(server_.Start().ok() && WriteFileDurably(account_ / "token", "token").ok());
  client_ = std::make_unique<KubernetesClient>(absl::StrCat("http://127.0.0.1:", server_.port()),
                                               account_.path(), "storage", /*patience_ms=*/0);
}

KubernetesServer::Objects KubernetesServer::objects() const {
  const MutexLock lock(mu_);
  return objects_;
}

boost::json::value KubernetesServer::At(const std::string& path) const { return objects()[path]; }

void KubernetesServer::Merge(const std::string& path, const std::string& json) {
  const MutexLock lock(mu_);
  Store(path, Patched(objects_[path], boost::json::parse(json)));
}

void KubernetesServer::RemoveBelow(const std::string& prefix) {
  const MutexLock lock(mu_);
  std::erase_if(objects_, [&](const auto& each) { return each.first.starts_with(prefix); });
}

void KubernetesServer::Forbid(const std::string& prefix) {
  const MutexLock lock(mu_);
  forbidden_ = prefix;
}

control::HttpResponse KubernetesServer::Answer(const control::HttpRequest& request) {
  const MutexLock lock(mu_);
  auto [path, query] = std::pair<std::string, std::string>(absl::StrSplit(request.target, '?'));
  if (!forbidden_.empty() && path.starts_with(forbidden_)) return {403, {}, "{}"};
  if (query.starts_with("limit="))
    return {200, {}, boost::json::serialize(Page(path, query.substr(query.rfind('=') + 1)))};
  const boost::json::value body = boost::json::parse(request.body.empty() ? "{}" : request.body);
  if (request.method == "POST") {
    path += "/" + TextAt(body, "/metadata/name");
    if (objects_.contains(path)) return {409, {}, "{}"};
    Store(path, body);
    return {201, {}, "{}"};
  }
  if (!objects_.contains(path)) return {404, {}, "{}"};
  const boost::json::value present = objects_.at(path);
  if (request.method == "PUT") {
    const char* const version = "/metadata/resourceVersion";
    if (TextAt(body, version) != TextAt(present, version)) return {409, {}, "{}"};
    Store(path, body);
  }
  // A patch without an effect makes no new version.
  if (request.method == "PATCH" && Patched(present, body) != present)
    Store(path, Patched(present, body));
  if (request.method == "DELETE") objects_.erase(path);
  return {200, {}, boost::json::serialize(present)};
}

// A server may return fewer items than the limit. This one returns a single item.
boost::json::value KubernetesServer::Page(const std::string& collection,
                                          const std::string& after) const {
  boost::json::object page;
  const auto next = objects_.upper_bound(collection + "/" + after);
  if (next == objects_.end() || !next->first.starts_with(collection + "/")) return page;
  page["items"].emplace_array().push_back(next->second);
  page["metadata"].emplace_object()["continue"] = next->first.substr(collection.size() + 1);
  return page;
}

void KubernetesServer::Store(const std::string& path, boost::json::value object) {
  boost::json::object added;
  added["metadata"] = {{"name", path.substr(path.rfind('/') + 1)},
                       {"resourceVersion", absl::StrCat(++version_)}};
  if (const boost::json::value* const plain = object.as_object().if_contains("stringData")) {
    boost::json::object& data = added["data"].emplace_object();
    for (const auto& field : plain->as_object())
      data[field.key()] = absl::Base64Escape(TextAt(field.value(), ""));
    added["stringData"] = nullptr;
  }
  objects_[path] = Patched(std::move(object), added);
}

}  // namespace openefs
