#include "host/kubernetes/release_set_up.h"

#include <boost/json/serialize.hpp>
#include <catch2/catch.hpp>
#include <filesystem>

#include "absl/strings/substitute.h"
#include "common/files.h"
#include "tests/host/connection/recorded_remarks.h"
#include "tests/host/kubernetes/api_server.h"

namespace openefs {
namespace {

constexpr char kOwnNamespace[] = "/api/v1/namespaces/storage/";
constexpr char kVolumes[] = "/api/v1/persistentvolumes/";
constexpr char kClasses[] = "/apis/storage.k8s.io/v1/storageclasses/";

// The release `efs`, on three nodes with two disks each.
struct Release {
  Release() {
    for (const std::string node : {"n1", "n2", "n3", "n4"})
      kubernetes.Merge("/api/v1/nodes/" + node, "{}");
    options.name = "efs";
    options.nodes = {{"n1", "n2", "n3"}, "n1", "/srv/state"};
    options.disks = {{"a", "/mnt/a"}, {"b", "/mnt/b"}};
    options.secrets.root_key = "key";
    options.secrets.generates_root_key = true;
    options.secrets.copy_namespace = "safe";
    options.ask_pods = [this](const ClusterRecord&, const SealingKey&) { return running; };
  }

  absl::Status SetUp() { return SetUpRelease(options, kubernetes.client(), remarks); }

  // Then the pods found the cluster.
  void Install() {
    REQUIRE(SetUp() == absl::OkStatus());
    const auto found = [](ClusterRecord& record) {
      record.cluster_id = "0123456789abcdef";
      for (const auto& [pod, zone] : record.zones) record.disks[pod] = {"a", "b"};
      return absl::OkStatus();
    };
    REQUIRE(ChangeClusterRecord(kubernetes.client(), "efs", found).ok());
  }

  void CheckRefused(const std::string& cause) {
    const KubernetesServer::Objects before = kubernetes.objects();
    CHECK_THAT(SetUp().ToString(), Catch::Contains(cause));
    CHECK((kubernetes.objects() == before));
  }

  // In base64.
  std::string RootKey() const {
    return TextAt(kubernetes.At(std::string(kOwnNamespace) + "secrets/key"), "/data/root-key");
  }

  KubernetesServer kubernetes;
  control::MetadataAnswers running;
  SetUpOptions options;
  RecordedRemarks remarks;
};

struct ReleaseOnVolumes : Release {
  ReleaseOnVolumes() {
    for (const std::string name : {"fast", "slow"})
      kubernetes.Merge(kClasses + name,
                       R"({"provisioner": "disk.example", "allowVolumeExpansion": true})");
    options.disks.clear();
    options.volumes = {"fast", 3, "10Gi", "100Gi"};
    Install();
    for (const std::string pod : {"efs-0", "efs-1", "efs-2"}) {
      Bind("state-" + pod, "10Gi");
      Bind("data-" + pod, "100Gi");
    }
  }

  static std::string ClaimPath(const std::string& claim) {
    return kOwnNamespace + ("persistentvolumeclaims/" + claim);
  }

  void AddVolume(const std::string& name, const std::string& claim, const std::string& size,
                 int year, const std::string& in = "storage") {
    constexpr char kVolume[] = R"({"metadata": {"creationTimestamp": "$0-01-01T00:00:00Z"},
        "spec": {"storageClassName": "efs-volumes.storage", "capacity": {"storage": "$1"},
                 "claimRef": {"namespace": "$2", "name": "$3", "uid": "1"}}})";
    kubernetes.Merge(kVolumes + name, absl::Substitute(kVolume, year, size, in, claim));
  }

  void Bind(const std::string& claim, const std::string& size) {
    constexpr char kBound[] = R"({"spec": {"volumeName": "pv-$0"},
        "status": {"phase": "Bound", "capacity": {"storage": "$1"}}})";
    AddVolume("pv-" + claim, claim, size, 2026);
    kubernetes.Merge(ClaimPath(claim), absl::Substitute(kBound, claim, size));
  }

  std::string OfClaim(const std::string& claim, const std::string& pointer) const {
    return TextAt(kubernetes.At(ClaimPath(claim)), pointer);
  }
};

TEST_CASE("release set-up: a repeat keeps the root key, and each pod's node and zone") {
  Release release;
  release.Install();
  const std::string key = release.RootKey();
  REQUIRE_FALSE(key.empty());
  release.kubernetes.Merge("/api/v1/nodes/n2",
                           R"({"metadata": {"labels": {"topology.kubernetes.io/zone": "new"}}})");
  REQUIRE(release.SetUp().ok());
  CHECK(release.RootKey() == key);
  CHECK_THAT(release.remarks.said,
             Catch::VectorContains(std::string("efs-1 runs on n2, in zone n2")));
  CHECK(ReadClusterRecord(release.kubernetes.client(), "efs")->zones.at("efs-1") == "n2");
}

TEST_CASE("release set-up: pods of a release before 0.3.0 must stop first") {
  Release release;
  release.Install();
  release.running[1].set_max_rules(29);
  release.CheckRefused("no rolling upgrade");
  release.running.clear();
  CHECK(release.SetUp() == absl::OkStatus());
}

TEST_CASE("release set-up: values that would part a pod from its data change nothing") {
  Release release;
  release.Install();
  const SetUpOptions right = release.options;
  const auto refuses = [&](const std::string& cause) {
    release.CheckRefused(cause);
    release.options = right;
  };
  release.options.nodes.nodes = {"n2", "n1", "n3"};
  refuses("efs-0 has its data in n1:/srv/state");
  release.options.nodes.nodes = {"n1", "n2", "n4"};
  refuses("efs-2 has its data in n3:/srv/state");
  release.options.nodes.nodes = {};
  refuses("`nodes` lacks n2");
  release.options.nodes.nodes = {"n1", "n2=elsewhere", "n3"};
  refuses("cannot move to elsewhere");
  release.options.nodes.path = "/srv/other";
  refuses("not in n1:/srv/other");
  release.options.disks.erase("b");
  refuses("`disks` lacks /mnt/b");
  release.options.disks.clear();
  refuses("`disks` lacks /mnt/a");
  release.options.volumes = {"fast", 3, "10Gi", "100Gi"};
  refuses("keeps its data in its nodes' directories");
}

TEST_CASE("release set-up: several pods need three zones") {
  Release release;
  release.options.nodes.nodes = {"n1=a", "n2=a", "n3=b"};
  release.CheckRefused("must be in three zones");
}

TEST_CASE("release set-up: after the namespace's deletion the volumes get their own root key") {
  Release release;
  release.Install();
  const std::string key = release.RootKey();
  release.kubernetes.RemoveBelow(kOwnNamespace);
  SECTION("from its copy") {
    REQUIRE(release.SetUp().ok());
    CHECK(release.RootKey() == key);
  }
  SECTION("or none") {
    release.kubernetes.RemoveBelow("/api/v1/namespaces/safe/");
    release.CheckRefused("a new key would not open the disks");
  }
  SECTION("and volumes that cannot be read do not count as absent") {
    release.kubernetes.Forbid(kVolumes);
    release.CheckRefused("Kubernetes refuses");
  }
}

TEST_CASE("release set-up: a node's directory of an earlier installation gets no new root key") {
  Release release;
  const TempDir state;
  std::filesystem::create_directory(state / "config");
  REQUIRE(WriteFileDurably(state / "config/metadata.yaml", "").ok());
  release.options.own_state = state.path();
  release.CheckRefused("a new key would not open the disks");
}

TEST_CASE("release set-up: a wrong root key in the Secret destroys no copy of the right one") {
  Release release;
  release.Install();
  const std::string right = release.RootKey();
  release.kubernetes.Merge(
      std::string(kOwnNamespace) + "secrets/key",
      absl::Substitute(R"({"stringData": {"root-key": "$0"}})", std::string(64, 'a')));
  REQUIRE(release.SetUp().ok());
  CHECK_THAT(boost::json::serialize(
                 release.kubernetes.At("/api/v1/namespaces/safe/secrets/efs-keys.storage")),
             Catch::Contains(right));
}

TEST_CASE("release set-up: block volumes are retained, and grow") {
  ReleaseOnVolumes release;
  CHECK(TextAt(release.kubernetes.At(kClasses +
                                     release.OfClaim("data-efs-2", "/spec/storageClassName")),
               "/reclaimPolicy") == "Retain");
  release.options.volumes.data_size = "1Ti";
  REQUIRE(release.SetUp().ok());
  CHECK(release.OfClaim("data-efs-2", "/spec/resources/requests/storage") == "1Ti");
  CHECK(release.OfClaim("state-efs-2", "/spec/resources/requests/storage") == "10Gi");
}

TEST_CASE("release set-up: values that would leave or shrink block volumes change nothing") {
  ReleaseOnVolumes release;
  release.options.volumes = {"fast", 1, "10Gi", "100Gi"};
  release.CheckRefused("it must stay 3");
  release.options.volumes = {"fast", 3, "10Gi", "105G"};
  release.CheckRefused("cannot shrink to 105G");
  release.options.volumes = {"slow", 3, "10Gi", "100Gi"};
  release.CheckRefused("the data is on volumes of fast");
  release.options.volumes = {};
  release.CheckRefused("this release has block volumes");
}

TEST_CASE("release set-up: a deleted claim gets the newest of its own retained volumes") {
  ReleaseOnVolumes release;
  const std::string key = release.RootKey();
  release.AddVolume("a-older", "data-efs-1", "100Gi", 2025);
  release.AddVolume("z-older", "data-efs-1", "100Gi", 2024);
  release.AddVolume("foreign", "data-efs-1", "100Gi", 2027, "other");
  release.kubernetes.RemoveBelow(kOwnNamespace);
  REQUIRE(release.SetUp().ok());
  CHECK(release.OfClaim("data-efs-1", "/spec/volumeName") == "pv-data-efs-1");
  CHECK(TextAt(release.kubernetes.At(std::string(kVolumes) + "pv-data-efs-1"), "/spec/claimRef/uid")
            .empty());
  CHECK(release.RootKey() == key);
}

}  // namespace
}  // namespace openefs
