// Kubernetes' API server, as far as the chart's steps use it: objects by path, in memory.
#pragma once

#include <boost/json/value.hpp>
#include <map>
#include <memory>
#include <string>

#include "common/mutex.h"
#include "control/web/http/http_server.h"
#include "host/kubernetes/api_client.h"
#include "tests/common/temp_dir.h"

namespace openefs {

class KubernetesServer {
 public:
  using Objects = std::map<std::string, boost::json::value>;

  KubernetesServer();

  // In the namespace `storage`.
  KubernetesClient& client() { return *client_; }

  Objects objects() const;
  // Null: there is none.
  boost::json::value At(const std::string& path) const;
  // Merges the JSON text into the object, which is created if it is missing.
  void Merge(const std::string& path, const std::string& json);
  void RemoveBelow(const std::string& prefix);
  // Requests whose path begins so get status 403.
  void Forbid(const std::string& prefix);

 private:
  control::HttpResponse Answer(const control::HttpRequest& request);
  boost::json::value Page(const std::string& collection, const std::string& after) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Store(const std::string& path, boost::json::value object) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  mutable Mutex mu_;
  Objects objects_ ABSL_GUARDED_BY(mu_);
  int version_ ABSL_GUARDED_BY(mu_) = 0;
  std::string forbidden_ ABSL_GUARDED_BY(mu_);

  const TempDir account_;
  control::HttpServer server_;
  std::unique_ptr<KubernetesClient> client_;
};

}  // namespace openefs
