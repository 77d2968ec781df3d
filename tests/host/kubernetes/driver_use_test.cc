#include "host/kubernetes/driver_use.h"

#include <catch2/catch.hpp>

#include "tests/host/kubernetes/api_server.h"

namespace openefs {
namespace {

TEST_CASE("driver use: only pods that run on those nodes with its volumes keep the driver") {
  KubernetesServer kubernetes;
  KubernetesClient& api = kubernetes.client();
  kubernetes.Merge("/api/v1/persistentvolumes/a", R"({"spec": {"csi": {"driver": "other"}}})");
  kubernetes.Merge("/api/v1/persistentvolumes/b", R"({"spec": {"csi": {"driver": "ours"},
      "claimRef": {"namespace": "web", "name": "app-scratch"}}})");
  const std::string pod = "/api/v1/namespaces/web/pods/app";
  kubernetes.Merge(pod, R"({"spec": {"nodeName": "n1",
      "volumes": [{"name": "scratch", "ephemeral": {}}]}})");

  CHECK_THAT(CheckDriverIsUnused(api, "ours", {}).ToString(), Catch::Contains("stop web/app"));
  CHECK_FALSE(CheckDriverIsUnused(api, "ours", {"n1"}).ok());
  CHECK(CheckDriverIsUnused(api, "ours", {"n2"}).ok());
  kubernetes.Merge(pod, R"({"status": {"phase": "Succeeded"}})");
  CHECK(CheckDriverIsUnused(api, "ours", {}).ok());
  kubernetes.Forbid("/api/v1/namespaces/web");
  CHECK_FALSE(CheckDriverIsUnused(api, "ours", {}).ok());
}

}  // namespace
}  // namespace openefs
