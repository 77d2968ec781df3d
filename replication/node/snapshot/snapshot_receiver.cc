#include "replication/node/snapshot/snapshot_receiver.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/check.h"
#include "common/files.h"
#include "common/log.h"

namespace openefs::replication {
namespace {

namespace fs = std::filesystem;

// Senders have four parts in flight each, and there are few: beyond this somebody misbehaves.
constexpr size_t kMaxQueuedBytes = size_t{32} << 20;
constexpr size_t kBytesOfEach = size_t{32} << 10;  // beside those of its part
constexpr int64_t kLookForIdleMs = 10'000;

// One that cannot be synced is removed: the kernel may still have what the disk has not, and the
// next sync would succeed.
absl::Status SyncFile(File& file, const std::string& path) {
  absl::Status status = file.Sync();
  if (!status.ok()) (void)PosixFileSystem()->Remove(path);
  return status;
}

}  // namespace

SnapshotReceiver::SnapshotReceiver(Options options, Inbox* inbox, const Clock* clock)
    : options_(std::move(options)), inbox_(inbox), clock_(clock) {}

void SnapshotReceiver::Start() {
  for (const GroupId group : options_.groups) {
    std::error_code error;
    const SnapshotPaths paths(options_.log_directory, group);
    if (!fs::exists(paths.Incoming(), error)) continue;
    incoming_[group].touched_ms = clock_->AwakeMs();  // of an earlier run; may go on
  }
}

void SnapshotReceiver::Stop() {
  stopping_ = true;
  thread_.Stop();
}

void SnapshotReceiver::Submit(SnapshotArrival arrival) {
  const size_t bytes = kBytesOfEach + TotalBytes(arrival.bytes);
  const bool room = queued_bytes_.fetch_add(bytes) + bytes <= kMaxQueuedBytes;
  WorkerPool::Job job = [this, bytes, arrival = std::move(arrival)](bool run) mutable {
    queued_bytes_ -= bytes;
    if (run && !stopping_) return Carry(std::move(arrival));
    arrival.reply(absl::UnavailableError("busy with other snapshots, or stopping"));
  };
  if (!room || !thread_.Submit(job)) job(false);
}

void SnapshotReceiver::Release(GroupId group) {
  WorkerPool::Job job = [this, group](bool) { Drop(group); };
  (void)thread_.Submit(job);
}

void SnapshotReceiver::Tick() {
  const int64_t now_ms = clock_->AwakeMs();
  if (now_ms < next_look_ms_) return;
  next_look_ms_ = now_ms + kLookForIdleMs;
  WorkerPool::Job job = [this](bool) { DropIdle(); };
  (void)thread_.Submit(job);
}

void SnapshotReceiver::Carry(SnapshotArrival arrival) {
  const pb::SnapshotRequest& request = arrival.request;
  if (request.step() == pb::SnapshotRequest::BEGIN) return arrival.reply(Begin(arrival));
  if (request.step() == pb::SnapshotRequest::LIST) return arrival.reply(TakePage(arrival));
  Incoming* incoming = Find(request);
  if (incoming == nullptr)
    return arrival.reply(absl::AbortedError("no such transfer: begin again"));
  incoming->touched_ms = clock_->AwakeMs();
  if (request.step() == pb::SnapshotRequest::HAVE) {
    return arrival.reply(ProgressFrom(*incoming, request.file()));
  }
  absl::Status status = absl::InvalidArgumentError("unknown phase of a snapshot transfer");
  if (request.step() == pb::SnapshotRequest::PART) {
    status = TakePart(request.group(), *incoming, arrival);
  } else if (request.step() == pb::SnapshotRequest::END) {
    status = End(request.group(), *incoming);
  }
  // The space is wanted for what is here already.
  if (absl::IsResourceExhausted(status)) Drop(request.group());
  arrival.reply(status.ok() ? absl::StatusOr<pb::SnapshotReply>(pb::SnapshotReply()) : status);
}

SnapshotReceiver::Incoming* SnapshotReceiver::Find(const pb::SnapshotRequest& request) {
  const auto found = incoming_.find(request.group());
  if (found == incoming_.end() || found->second.offered || request.transfer() == 0) return nullptr;
  return found->second.transfer == request.transfer() ? &found->second : nullptr;
}

absl::Status SnapshotReceiver::CheckBegin(const SnapshotArrival& arrival) {
  const pb::SnapshotRequest& request = arrival.request;
  const auto status = CheckManifest(request.manifest(), options_.cluster_id, request.group());
  if (!status.ok()) return status;
  if (request.transfer() == 0) return absl::InvalidArgumentError("snapshot: no transfer number");
  if (request.manifest().index() <= arrival.applied_index) {
    return absl::AlreadyExistsError("this replica has that state already");
  }
  const auto found = incoming_.find(request.group());
  if (found == incoming_.end()) return absl::OkStatus();
  if (found->second.offered) return absl::UnavailableError("another snapshot is being installed");
  if (request.leader_term() < found->second.leader_term) {
    return absl::FailedPreconditionError("a leader of a later term sends a snapshot too");
  }
  return absl::OkStatus();
}

absl::StatusOr<pb::SnapshotReply> SnapshotReceiver::Begin(const SnapshotArrival& arrival) {
  if (auto status = CheckBegin(arrival); !status.ok()) return status;
  const pb::SnapshotRequest& request = arrival.request;
  const GroupId group = request.group();
  if (auto status = Prepare(group, request.manifest()); !status.ok()) return status;
  Incoming& incoming = incoming_[group];
  incoming.manifest = request.manifest();
  incoming.leader_term = request.leader_term();
  incoming.transfer = request.transfer();
  incoming.touched_ms = clock_->AwakeMs();
  for (int i = 0; i < incoming.manifest.files_size(); ++i) {
    std::error_code error;
    const std::string path = PathOf(group, incoming, i);
    uint64_t have = fs::file_size(path, error);
    if (error) have = 0;
    if (have > incoming.manifest.files(i).bytes()) {
      have = 0;
      fs::remove(path, error);
    }
    incoming.files.push_back({have, false});
  }
  if (auto status = CheckSpace(group, incoming); !status.ok()) {
    // The outdated state is in the way. A rebuild empties it once the leader has agreed.
    if (absl::IsResourceExhausted(status) && arrival.replaceable_bytes > 0 &&
        CheckSpace(group, incoming, arrival.replaceable_bytes).ok()) {
      inbox_->AddFailure({.group = group,
                          .why = absl::ResourceExhaustedError(
                              "the disk has no room for a snapshot beside the outdated state"),
                          .rebuild = true});
    }
    Drop(group);
    return status;
  }
  if (auto status = Reached(SnapshotStep::kBegun); !status.ok()) return status;
  return ProgressFrom(incoming, 0);
}

absl::StatusOr<pb::SnapshotReply> SnapshotReceiver::TakePage(SnapshotArrival& arrival) {
  if (auto status = CheckBegin(arrival); !status.ok()) return status;
  pb::SnapshotRequest& request = arrival.request;
  Listing& listing = listings_[request.group()];
  if (request.file() == 0) listing = {.transfer = request.transfer()};
  auto& files = *listing.manifest.mutable_files();
  if (listing.transfer != request.transfer() || std::cmp_not_equal(files.size(), request.file())) {
    return absl::AbortedError("snapshot: manifest page out of order");
  }
  listing.touched_ms = clock_->AwakeMs();
  listing.bytes += request.manifest().ByteSizeLong();
  files.MergeFrom(request.manifest().files());
  if (listing.bytes > kMaxManifestBytes || std::cmp_greater(files.size(), request.total_files())) {
    listings_.erase(request.group());
    return absl::InvalidArgumentError("snapshot manifest: longer than announced, or than 1 GiB");
  }
  if (std::cmp_less(files.size(), request.total_files())) return pb::SnapshotReply();
  request.mutable_manifest()->mutable_files()->Swap(&files);
  listings_.erase(request.group());
  return Begin(arrival);
}

pb::SnapshotReply SnapshotReceiver::ProgressFrom(const Incoming& incoming,
                                                 size_t first_file) const {
  const size_t end = std::min(incoming.files.size(), first_file + options_.page_files);
  pb::SnapshotReply reply;
  for (size_t i = first_file; i < end; ++i) reply.add_have_bytes(incoming.files[i].have);
  return reply;
}

// Leaves `incoming` with the manifest and only files that may be parts of what it names.
absl::Status SnapshotReceiver::Prepare(GroupId group, const pb::SnapshotManifest& manifest) {
  incoming_.erase(group);  // what is on disk stays
  const SnapshotPaths paths(options_.log_directory, group);
  if (auto status = EnsureSnapshotDirectory(paths); !status.ok()) return status;
  const auto old = ReadManifest(paths.Incoming());
  if (old.ok()) {
    if (old->SerializeAsString() == manifest.SerializeAsString()) return absl::OkStatus();
    if (auto status = KeepWhatMatches(paths, *old, manifest); !status.ok()) return status;
  } else if (auto status = RemoveWhole(paths.Incoming()); !status.ok()) {
    return status;
  }
  const std::string files = SnapshotPaths::Files(paths.Incoming());
  std::error_code error;
  fs::create_directories(files, error);
  if (error) return absl::InternalError(absl::StrCat("snapshot: ", files, ": ", error.message()));
  return WriteFileDurably(SnapshotPaths::Manifest(paths.Incoming()), manifest.SerializeAsString());
}

absl::Status SnapshotReceiver::KeepWhatMatches(const SnapshotPaths& paths,
                                               const pb::SnapshotManifest& old,
                                               const pb::SnapshotManifest& manifest) {
  std::map<std::string, std::string> wanted;
  for (const pb::SnapshotFile& file : manifest.files()) wanted[file.name()] = file.sha256();
  for (const pb::SnapshotFile& file : old.files()) {
    const auto found = wanted.find(file.name());
    if (found != wanted.end() && found->second == file.sha256()) continue;
    const std::string path = SnapshotPaths::Files(paths.Incoming()) + "/" + file.name();
    std::error_code error;
    fs::remove(path, error);
    if (error) return absl::InternalError(absl::StrCat("snapshot: cannot remove ", path));
  }
  return absl::OkStatus();
}

absl::Status SnapshotReceiver::CheckSpace(GroupId group, const Incoming& incoming,
                                          uint64_t freed_bytes) const {
  uint64_t have = 0;
  for (const FileState& file : incoming.files) have += file.have;
  const uint64_t lacks = BytesOf(incoming.manifest) - have;
  const SnapshotPaths paths(options_.log_directory, group);
  const absl::StatusOr<uint64_t> found = PosixFileSystem()->FreeBytes(paths.base());
  if (!found.ok()) return found.status();
  const uint64_t free = *found + freed_bytes;
  if (free >= options_.reserve_bytes && lacks <= free - options_.reserve_bytes) {
    return absl::OkStatus();
  }
  return absl::ResourceExhaustedError(
      absl::StrCat("snapshot: ", lacks, " bytes of it are to come, and ", free, " are free where ",
                   options_.reserve_bytes, " must stay free"));
}

absl::Status SnapshotReceiver::TakePart(GroupId group, Incoming& incoming,
                                        const SnapshotArrival& arrival) {
  const pb::SnapshotRequest& request = arrival.request;
  const size_t bytes = TotalBytes(arrival.bytes);
  if (bytes == 0 || bytes > kMaxSnapshotPartBytes) {
    return absl::InvalidArgumentError("snapshot: invalid part size");
  }
  if (request.file() >= incoming.files.size()) {
    return absl::InvalidArgumentError("snapshot: a part of no file");
  }
  const int number = static_cast<int>(request.file());
  const uint64_t size = incoming.manifest.files(number).bytes();
  if (request.offset() > size || bytes > size - request.offset()) {
    return absl::InvalidArgumentError("snapshot: a part beyond the end of its file");
  }
  FileState& file = incoming.files[request.file()];
  if (request.offset() != file.have) return absl::OutOfRangeError("snapshot: part out of order");
  if (auto status = OpenFile(group, incoming, number); !status.ok()) return status;
  std::vector<iovec> pieces;
  for (const Buffer& piece : arrival.bytes) {
    pieces.push_back({const_cast<char*>(piece.data()), piece.size()});
  }
  const auto written = incoming.file->WriteAt(file.have, std::move(pieces));
  if (!written.ok()) return written;
  file.have += bytes;
  if (incoming.hash != nullptr) {
    for (const Buffer& piece : arrival.bytes) incoming.hash->Add(piece.view());
  }
  if (auto status = Reached(SnapshotStep::kPart); !status.ok()) return status;
  return file.have == size ? CloseFile(group, incoming) : absl::OkStatus();
}

absl::Status SnapshotReceiver::OpenFile(GroupId group, Incoming& incoming, int number) {
  if (incoming.open_file == number) return absl::OkStatus();
  if (auto status = CloseFile(group, incoming); !status.ok()) return status;
  auto opened = PosixFileSystem()->Open(PathOf(group, incoming, number));
  if (!opened.ok()) return opened.status();
  incoming.file = *std::move(opened);
  incoming.open_file = number;
  const bool from_beginning = incoming.files[static_cast<size_t>(number)].have == 0;
  incoming.hash = from_beginning ? std::make_unique<Sha256>() : nullptr;
  return absl::OkStatus();
}

// Makes what was written durable; a whole file is judged at once if it was written in one go.
absl::Status SnapshotReceiver::CloseFile(GroupId group, Incoming& incoming) {
  if (incoming.file == nullptr) return absl::OkStatus();
  const int number = std::exchange(incoming.open_file, -1);
  const std::unique_ptr<File> written = std::move(incoming.file);
  const std::unique_ptr<Sha256> hash = std::move(incoming.hash);
  if (auto status = SyncFile(*written, PathOf(group, incoming, number)); !status.ok()) {
    return status;
  }
  FileState& file = incoming.files[static_cast<size_t>(number)];
  const pb::SnapshotFile& expected = incoming.manifest.files(number);
  if (hash == nullptr || file.have != expected.bytes()) return absl::OkStatus();
  if (hash->Finish() != expected.sha256()) return Reject(group, incoming, number);
  file.verified = true;
  return absl::OkStatus();
}

absl::Status SnapshotReceiver::Reject(GroupId group, Incoming& incoming, int number) {
  const std::string path = PathOf(group, incoming, number);
  std::error_code error;
  fs::remove(path, error);
  if (error) return absl::InternalError(absl::StrCat("snapshot: cannot remove ", path));
  incoming.files[static_cast<size_t>(number)] = {};
  incoming.transfer = 0;  // to be begun again
  return absl::DataLossError(absl::StrCat("snapshot: file ", incoming.manifest.files(number).name(),
                                          " does not match its hash"));
}

// What came before a restart, or in pieces, is read again.
absl::Status SnapshotReceiver::Verify(GroupId group, Incoming& incoming, int number) {
  FileState& file = incoming.files[static_cast<size_t>(number)];
  if (file.verified) return absl::OkStatus();
  const std::string path = PathOf(group, incoming, number);
  const auto opened = PosixFileSystem()->Open(path);
  if (!opened.ok()) return opened.status();
  if (auto status = SyncFile(**opened, path); !status.ok()) return status;
  const auto hash = HashFile(path);
  if (!hash.ok() && !absl::IsDataLoss(hash.status())) return hash.status();
  if (!hash.ok() || *hash != incoming.manifest.files(number).sha256())
    return Reject(group, incoming, number);
  file.verified = true;
  return absl::OkStatus();
}

absl::Status SnapshotReceiver::End(GroupId group, Incoming& incoming) {
  if (auto status = CloseFile(group, incoming); !status.ok()) return status;
  for (int i = 0; i < incoming.manifest.files_size(); ++i) {
    if (incoming.files[static_cast<size_t>(i)].have != incoming.manifest.files(i).bytes()) {
      return absl::OutOfRangeError("snapshot: parts are missing");
    }
  }
  for (int i = 0; i < incoming.manifest.files_size(); ++i) {
    if (auto status = Verify(group, incoming, i); !status.ok()) return status;
  }
  const SnapshotPaths paths(options_.log_directory, group);
  for (const std::string& directory :
       {SnapshotPaths::Files(paths.Incoming()), paths.Incoming(), paths.base()}) {
    if (auto status = SyncDirectory(directory); !status.ok()) return status;
  }
  if (auto status = Reached(SnapshotStep::kVerified); !status.ok()) return status;
  incoming.offered = true;
  SnapshotNews news;
  news.group = group;
  news.kind = SnapshotNews::Kind::kReceived;
  news.meta = MetaOf(incoming.manifest);
  inbox_->AddSnapshotNews(std::move(news));
  return absl::OkStatus();
}

void SnapshotReceiver::Drop(GroupId group) {
  incoming_.erase(group);
  const SnapshotPaths paths(options_.log_directory, group);
  const absl::Status removed = RemoveWhole(paths.Incoming());
  if (removed.ok()) return;
  Log(LogLevel::kWarning, "raft.snapshot_left",
      {{"group", group}, {"error", std::string(removed.message())}});
}

void SnapshotReceiver::DropIdle() {
  const int64_t now_ms = clock_->AwakeMs();
  std::vector<GroupId> idle;
  for (const auto& [group, incoming] : incoming_) {
    if (!incoming.offered && now_ms - incoming.touched_ms > options_.idle_ms) idle.push_back(group);
  }
  for (const GroupId group : idle) Drop(group);
  std::erase_if(listings_, [&](const auto& listing) {
    return now_ms - listing.second.touched_ms > options_.idle_ms;
  });
}

std::string SnapshotReceiver::PathOf(GroupId group, const Incoming& incoming, int number) const {
  const SnapshotPaths paths(options_.log_directory, group);
  return SnapshotPaths::Files(paths.Incoming()) + "/" + incoming.manifest.files(number).name();
}

absl::Status SnapshotReceiver::Reached(SnapshotStep step) const {
  return options_.fault ? options_.fault(step) : absl::OkStatus();
}

}  // namespace openefs::replication
