#include "host/kubernetes/cluster_record.h"

#include <catch2/catch.hpp>

#include "tests/host/kubernetes/api_server.h"

namespace openefs {
namespace {

TEST_CASE(
    "cluster record: of two pods that found a cluster at once, the slower learns the other's") {
  KubernetesServer kubernetes;
  if (GENERATE(false, true))
    kubernetes.Merge("/api/v1/namespaces/storage/configmaps/efs-cluster", "{}");
  const auto found_as = [](const std::string& id, ClusterRecord& record) {
    if (record.cluster_id.empty()) record.cluster_id = id;
    return absl::OkStatus();
  };
  const auto faster = [&](ClusterRecord& record) { return found_as("faster", record); };
  const auto slower = [&](ClusterRecord& record) {
    REQUIRE(ChangeClusterRecord(kubernetes.client(), "efs", faster).ok());
    return found_as("slower", record);
  };
  CHECK(ChangeClusterRecord(kubernetes.client(), "efs", slower).value().cluster_id == "faster");
  CHECK(ReadClusterRecord(kubernetes.client(), "efs").value().cluster_id == "faster");
}

}  // namespace
}  // namespace openefs
