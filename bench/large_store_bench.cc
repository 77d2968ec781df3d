// What very many files cost: latency, memory, restart, replica rebuild and reconciliation.
//
//   large_store_bench DIRECTORY FILES
//
// Grows the stores in DIRECTORY to FILES files and leaves them there. They belong to one encrypted
// metadata node and one data node, without NFS or sockets. Directories have 1,000 files with random
// names. Every tenth file has a blob, of which the data node holds a tiny fragment. Each phase is a
// process of its own, which starts with the stores out of the page cache and ends as by kill -9.
#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <future>
#include <thread>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/check.h"
#include "common/limits.h"
#include "common/log.h"
#include "control/cluster/placement/placement_plan.h"
#include "control/cluster/repair/comparison.h"
#include "datastore/node/data_node.h"
#include "metadata/service/direct_endpoint.h"
#include "metadata/service/metadata_service.h"

namespace openefs {
namespace {

namespace fs = std::filesystem;

constexpr char kClusterId[] = "0123456789abcdef";
constexpr FileSystemId kFs = 42;
// A quarter of the default, so that a million files overflow it too.
constexpr uint64_t kCacheBytes = uint64_t{128} << 20;
constexpr uint64_t kFilesPerDirectory = 1'000;
constexpr uint64_t kFilesPerRequest = 10;
constexpr uint64_t kFilesPerBlob = 10;
constexpr uint32_t kSlots = 50;
constexpr int kLatencySamples = 2'000;
constexpr int kCacheFillingLookups = 150'000;
constexpr double kMib = 1 << 20;

struct Stores {
  std::string directory;
  uint64_t old_files = 0;
  uint64_t files = 0;
  uint64_t began_ms = 0;
};

void Require(const absl::Status& status) {
  if (status.ok()) return;
  std::fprintf(stderr, "%s\n", status.ToString().c_str());
  ::_exit(1);
}

double NowMs() { return static_cast<double>(SystemClock::Get()->MonotonicNs()) / 1e6; }

double ProcessFigure(const std::string& file, const std::string& name) {
  std::ifstream lines("/proc/self/" + file);
  std::string word;
  while (lines >> word && word != name + ":") continue;
  double figure = 0;
  OPENEFS_CHECK(!(lines >> figure).fail());
  return figure;
}

// Prints what the process has used since the last row.
class Meter {
 public:
  void Row(const char* name, const std::string& note = "") {
    const Meter now;
    std::printf("| %s | %.2f | %.2f | %.0f | %.0f | %.0f | %td | %s |\n", name,
                (now.wall_ms_ - wall_ms_) / 1e3,
                static_cast<double>(now.cpu_ - cpu_) / CLOCKS_PER_SEC, (now.read_ - read_) / kMib,
                (now.written_ - written_) / kMib, ProcessFigure("status", "VmHWM") / 1024,
                std::distance(fs::directory_iterator("/proc/self/fd"), {}), note.c_str());
    std::fflush(stdout);
    *this = now;
  }

 private:
  double wall_ms_ = NowMs();
  std::clock_t cpu_ = std::clock();
  double read_ = ProcessFigure("io", "rchar");
  double written_ = ProcessFigure("io", "wchar");
};

std::string SizeOf(const std::string& directory) {
  uint64_t bytes = 0;
  uint64_t files = 0;
  for (const auto& entry : fs::recursive_directory_iterator(directory)) {
    std::error_code no_file;
    const uint64_t size = entry.file_size(no_file);
    if (no_file) continue;
    bytes += size;
    ++files;
  }
  return absl::StrCat(bytes >> 20, " MiB in ", files, " files");
}

uint64_t Scrambled(uint64_t number) { return (number + 1) * 0x9E3779B97F4A7C15; }
std::string NameOf(uint64_t number) { return absl::StrCat(absl::Hex(Scrambled(number))); }

BlobId BlobOf(const Stores& stores, uint64_t file) {
  return BlobId::Make(static_cast<uint16_t>(1 + file / kFilesPerBlob % control::kPlacementGroups),
                      stores.began_ms + file, Scrambled(file));
}

class MetadataNode {
 public:
  MetadataNode(const Stores& stores, NodeId id) {
    static const auto network = replication::MakeLocalNetwork();
    transport_ = network->MakeTransport(id);
    metadata::MetadataServiceOptions options;
    options.node_id = id;
    options.directory = stores.directory + (id == 1 ? "/metadata" : "/replica");
    options.cluster_id = kClusterId;
    options.root_key = std::make_shared<const SealingKey>(std::string(SealingKey::kBytes, 'k'));
    options.voters = {1};
    options.cache_bytes = kCacheBytes;
    service_ = metadata::MakeMetadataService(options, transport_.get(), SystemClock::Get());
    Require(service_->Start());
    std::map<NodeId, std::unique_ptr<metadata::MetadataEndpoint>> endpoints;
    endpoints.emplace(id, metadata::MakeDirectEndpoint(service_.get()));
    client_ = metadata::MakeMetadataClient(std::move(endpoints), {});
  }

  // All at once. Returns the last result.
  pb::OperationResult Run(std::vector<pb::SegmentRequest> requests,
                          GroupId group = kFirstNamespaceGroup) {
    for (pb::SegmentRequest& request : requests) request.set_group(group);
    const auto results =
        control::ExecuteEach(*client_, std::move(requests), {.timeout_ms = 600'000});
    for (const auto& result : results) Require(result.status());
    return *results.back();
  }

  void ChangeMembers(replication::MemberChange change) {
    std::promise<absl::Status> changed;
    service_->ChangeMembers(kFirstNamespaceGroup, std::move(change),
                            [&](const absl::Status& status) { changed.set_value(status); });
    Require(changed.get_future().get());
  }

  uint64_t AppliedIndex() const {
    return service_->Status().groups.at(kFirstNamespaceGroup).applied_index;
  }
  metadata::MetadataService& service() { return *service_; }
  metadata::MetadataClient& client() { return *client_; }

 private:
  std::unique_ptr<replication::Transport> transport_;
  std::unique_ptr<metadata::MetadataService> service_;
  std::unique_ptr<metadata::MetadataClient> client_;
};

std::unique_ptr<datastore::DataNode> StartDataNode(const Stores& stores) {
  auto node = datastore::OpenDataNode({1, "a", stores.directory + "/data", kClusterId});
  Require(node.status());
  return *std::move(node);
}

void Format(MetadataNode& node) {
  pb::SegmentRequest request;
  pb::Operation* operation = request.add_operations();
  operation->mutable_format_cluster()->set_cluster_id(kClusterId);
  pb::ClusterSecrets* secrets = operation->mutable_format_cluster()->mutable_secrets();
  secrets->set_handle_key(kClusterId);
  secrets->set_write_verifier("verifier");
  secrets->set_server_owner("bench");
  node.Run({request}, kSystemGroup);
  operation->mutable_format_file_system()->set_fs_id(kFs);
  node.Run({request});
}

class Session {
 public:
  explicit Session(MetadataNode& node) {
    pb::SegmentRequest request;
    pb::Operation* operation = request.add_operations();
    operation->mutable_exchange_id()->set_owner_id(SystemRandom::Get()->Bytes(8));
    const uint64_t client = node.Run({request}).exchange_id().client_id();
    pb::CreateSession* create = operation->mutable_create_session();
    create->set_client_id(client);
    create->set_sequence_id(1);
    create->mutable_fore_channel()->set_max_requests(kSlots);
    create->mutable_back_channel()->set_max_requests(1);
    id_ = node.Run({request}).create_session().session_id();
  }

  pb::SegmentRequest InNextSlot(pb::SegmentRequest request) {
    request.mutable_slot()->set_session_id(id_);
    request.mutable_slot()->set_slot(requests_ % kSlots);
    request.mutable_slot()->set_sequence_id(1 + requests_++ / kSlots);
    return request;
  }

 private:
  std::string id_;
  uint32_t requests_ = 0;
};

pb::SegmentRequest AtRoot() {
  pb::SegmentRequest request;
  request.add_operations()->mutable_put_root()->set_fs_id(kFs);
  return request;
}

pb::SegmentRequest InDirectoryOf(uint64_t file) {
  pb::SegmentRequest request = AtRoot();
  request.add_operations()->mutable_lookup()->set_name(NameOf(file / kFilesPerDirectory));
  request.add_operations()->mutable_save_file();
  return request;
}

pb::SegmentRequest Stat(uint64_t file) {
  pb::SegmentRequest request = InDirectoryOf(file);
  request.add_operations()->mutable_lookup()->set_name(NameOf(file));
  request.add_operations()->mutable_get_attr();
  return request;
}

void AddCreation(const std::string& name, std::optional<BlobId> blob, pb::SegmentRequest& request) {
  pb::Stateid current;  // RFC 8881 16.2.3.1.2
  current.set_seqid(1);
  current.set_other(std::string(12, '\0'));
  request.add_operations()->mutable_restore_file();
  pb::Open* open = request.add_operations()->mutable_open();
  open->set_name(name);
  open->set_share_access(2);
  open->mutable_owner()->set_owner("bench");
  open->set_create_mode(pb::Open::GUARDED);
  if (blob.has_value()) {
    pb::WriteCommit* write = request.add_operations()->mutable_write_commit();
    *write->mutable_stateid() = current;
    write->set_length(kMaxIoBytes);
    write->mutable_blob()->set_length(kMaxIoBytes);
    *write->mutable_blob()->mutable_id() = ToProto(*blob);
  }
  *request.add_operations()->mutable_close()->mutable_stateid() = current;
}

void FillMetadata(const Stores& stores) {
  MetadataNode node(stores, 1);
  if (stores.old_files == 0) Format(node);
  Session session(node);
  Meter meter;
  std::vector<pb::SegmentRequest> batch;
  for (uint64_t file = stores.old_files; file < stores.files;) {
    if (file % kFilesPerDirectory == 0) {
      pb::SegmentRequest request = AtRoot();
      pb::Create* create = request.add_operations()->mutable_create();
      create->set_type(pb::DIRECTORY);
      create->set_name(NameOf(file / kFilesPerDirectory));
      node.Run({session.InNextSlot(request)});
    }
    batch.push_back(session.InNextSlot(InDirectoryOf(file)));
    for (const uint64_t end = file + kFilesPerRequest; file < end; ++file) {
      const bool has_blob = file % kFilesPerBlob == 0;
      AddCreation(NameOf(file), has_blob ? std::optional(BlobOf(stores, file)) : std::nullopt,
                  batch.back());
    }
    if (batch.size() == kSlots) node.Run(std::exchange(batch, {}));
  }
  meter.Row("fill metadata", SizeOf(stores.directory + "/metadata/group-1"));
  ::_exit(0);
}

void FillDataNode(const Stores& stores) {
  constexpr int kInFlight = 2'000;
  const auto node = StartDataNode(stores);
  Meter meter;
  const Buffer bytes = Buffer::FromString("fragment");
  std::atomic<int> left = 0;
  for (uint64_t file = stores.old_files; file < stores.files;) {
    const uint64_t end = std::min(file + kInFlight * kFilesPerBlob, stores.files);
    const auto stored = std::make_shared<std::promise<void>>();
    left = static_cast<int>((end - file) / kFilesPerBlob);
    for (; file < end; file += kFilesPerBlob) {
      node->Put({BlobOf(stores, file), 0}, {bytes}, {},
                [&left, stored](const absl::Status& status) {
                  Require(status);
                  if (--left == 0) stored->set_value();
                });
    }
    stored->get_future().wait();
  }
  meter.Row("fill data node", SizeOf(stores.directory + "/data/index"));
  ::_exit(0);
}

std::string Latencies(MetadataNode& node, const std::function<pb::SegmentRequest()>& make) {
  std::vector<int> us;
  for (int i = 0; i < kLatencySamples; ++i) {
    const double began_ms = NowMs();
    node.Run({make()});
    us.push_back(static_cast<int>((NowMs() - began_ms) * 1e3));
  }
  std::ranges::sort(us);
  return absl::StrCat(us.size(), " in turn: p50 ", us[us.size() / 2], " us, p99 ",
                      us[us.size() * 99 / 100], " us");
}

void Serve(const Stores& stores) {
  Meter meter;
  MetadataNode node(stores, 1);
  node.Run({Stat(stores.files - 1)});
  meter.Row("restart");
  SeededRandom random(1);
  const auto stat = [&] { return Stat(random.Next64() % stores.files); };
  meter.Row("cold lookup and getattr", Latencies(node, stat));
  for (int done = 0; done < kCacheFillingLookups; done += kSlots) {
    std::vector<pb::SegmentRequest> batch(kSlots);
    std::ranges::generate(batch, stat);
    node.Run(std::move(batch));
  }
  meter.Row("fill the caches", absl::StrCat(kCacheFillingLookups, " lookups"));
  meter.Row("warm lookup and getattr", Latencies(node, stat));
  Session session(node);
  const auto create = [&] {
    pb::SegmentRequest request = InDirectoryOf(random.Next64() % stores.files);
    AddCreation(NameOf(SystemRandom::Get()->Next64()), std::nullopt, request);
    return session.InNextSlot(request);
  };
  meter.Row("create", Latencies(node, create));
  ::_exit(0);
}

// Both nodes are in this process.
void RebuildReplica(const Stores& stores) {
  MetadataNode leader(stores, 1);
  leader.Run({Stat(0)});
  const auto id = static_cast<NodeId>(leader.service().Status().node.members.size() + 2);
  MetadataNode replica(stores, id);
  Meter meter;
  replication::MemberChange change;
  change.add.set_node_id(id);
  change.add.set_incarnation(replica.service().Status().node.incarnation);
  change.add.set_observer(true);
  leader.ChangeMembers(change);
  while (replica.AppliedIndex() < leader.AppliedIndex()) {
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  const metrics::Counter& sent =
      metrics::GetCounter("openefs_raft_snapshot_sent_bytes_total",
                          "Bytes of snapshots sent to followers.", {{"node", "1"}});
  meter.Row("rebuild a replica", absl::StrCat("snapshot of ", sent.Value() >> 20, " MiB"));
  leader.ChangeMembers({.remove = id});
  ::_exit(0);
}

metadata::ClusterStatePtr ClusterOfOneDataNode() {
  auto state = std::make_shared<pb::ClusterState>();
  state->mutable_map()->add_data_nodes()->set_node_id(1);
  for (uint32_t id = 1; id <= control::kPlacementGroups; ++id) {
    pb::PlacementGroup* group = state->mutable_map()->add_placement_groups();
    group->set_id(id);
    group->set_code(pb::RS_3_3);
    for (const NodeId node : {1, 0, 0, 0, 0, 0}) group->add_node_ids(node);
  }
  return state;
}

void Reconcile(const Stores& stores) {
  Meter meter;
  const auto data = StartDataNode(stores);
  meter.Row("restart the data node");
  MetadataNode node(stores, 1);
  node.Run({Stat(0)});
  const control::ConnectDataNode connect = [&](const pb::DataNode&) {
    return datastore::MakeDirectDataNodeClient(data.get(), data->store_id());
  };
  const auto blobs = datastore::MakeBlobClient(connect, {}, SystemClock::Get());
  metrics::Counter items;
  control::JobContext context{
      node.client(),          *blobs, connect, *SystemClock::Get(), std::make_shared<StopSignal>(),
      ClusterOfOneDataNode(), items};
  meter = {};
  control::Comparison comparison;
  uint64_t fragments = 0;
  while (const std::optional<control::Stretch> stretch = comparison.Next(context).value()) {
    OPENEFS_CHECK(stretch->lacking.empty() && stretch->unknown.empty());
    fragments += stretch->fragments;
  }
  OPENEFS_CHECK(fragments == stores.files / kFilesPerBlob);
  meter.Row("reconcile", absl::StrCat(fragments, " blobs, without pauses"));
  ::_exit(0);
}

void RunPhase(void (*phase)(const Stores&), const Stores& stores) {
  for (const auto& entry : fs::recursive_directory_iterator(stores.directory)) {
    const int fd = ::open(entry.path().c_str(), O_RDONLY | O_CLOEXEC);
    OPENEFS_CHECK(fd >= 0 && ::fdatasync(fd) == 0);
    OPENEFS_CHECK(::posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED) == 0);
    ::close(fd);
  }
  std::fflush(stdout);
  const pid_t child = ::fork();
  if (child == 0) phase(stores);
  int status = 0;
  OPENEFS_CHECK(child > 0 && ::waitpid(child, &status, 0) == child);
  if (status != 0) Require(absl::InternalError("a phase has failed"));
}

void MeasureStores(Stores stores) {
  fs::create_directories(stores.directory);
  std::ifstream(stores.directory + "/files") >> stores.old_files;
  if (stores.old_files > stores.files) {
    Require(absl::InvalidArgumentError(
        absl::StrCat("the stores have ", stores.old_files, " files already")));
  }
  stores.began_ms = static_cast<uint64_t>(SystemClock::Get()->WallMs());
  std::printf(
      "| Phase | Wall, s | CPU, s | Read, MiB | Written, MiB | Peak memory, MiB | Open files | "
      "Note |\n|---|---|---|---|---|---|---|---|\n");
  for (const auto phase : {FillMetadata, FillDataNode}) RunPhase(phase, stores);
  std::ofstream(stores.directory + "/files") << stores.files;
  for (const auto phase : {Serve, Reconcile, RebuildReplica}) RunPhase(phase, stores);
  fs::remove_all(stores.directory + "/replica");
}

}  // namespace
}  // namespace openefs

int main(int argc, char** argv) {
  uint64_t files = 0;
  if (argc != 3 || !absl::SimpleAtoi(argv[2], &files) || files == 0 ||
      files % openefs::kFilesPerDirectory != 0) {
    std::fprintf(stderr, "usage: large_store_bench DIRECTORY FILES (a multiple of 1000)\n");
    return 2;
  }
  openefs::SetLogLevel(openefs::LogLevel::kWarning);
  openefs::MeasureStores({.directory = argv[1], .files = files});
}
