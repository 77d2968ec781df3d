#include "tests/disk/memory_file_system.h"

#include <algorithm>
#include <cstring>
#include <set>
#include <utility>

namespace openefs {
namespace {

constexpr uint64_t kSectorBytes = 512;  // what a disk writes whole or not at all

absl::Status Stopped() { return absl::InternalError("no power"); }

std::string ParentOf(const std::string& path) { return path.substr(0, path.rfind('/')); }

}  // namespace

class MemoryFileSystem::MemoryFile final : public File {
 public:
  MemoryFile(MemoryFileSystem* files, std::shared_ptr<Content> content)
      : files_(files), content_(std::move(content)) {}

  absl::Status WriteAt(uint64_t offset, std::vector<iovec> pieces) override {
    std::string bytes;
    for (const iovec& piece : pieces) {
      bytes.append(static_cast<const char*>(piece.iov_base), piece.iov_len);
    }
    return files_->WriteAt(content_.get(), offset, std::move(bytes));
  }

  // The disk's own cache loses and tears it as the page cache does.
  absl::Status WriteDirect(uint64_t offset, const char* bytes, size_t size) override {
    const uintptr_t all = offset | size | reinterpret_cast<uintptr_t>(bytes);
    if (all % kDirectAlign != 0) return absl::InternalError("not aligned");
    {
      MutexLock lock(files_->mu_);
      if (files_->refuses_direct_writes_) return absl::UnimplementedError("");
      files_->direct_written_bytes_ += size;
    }
    return files_->WriteAt(content_.get(), offset, std::string(bytes, size));
  }

  absl::StatusOr<size_t> ReadAt(uint64_t offset, char* out, size_t size) override {
    MutexLock lock(files_->mu_);
    return files_->Read(*content_, content_->cached, offset, out, size);
  }

  absl::StatusOr<size_t> ReadCached(uint64_t, char*, size_t) override {
    return absl::UnavailableError("not cached");
  }

  std::optional<uint64_t> CachedBytes(uint64_t, uint64_t) override {
    MutexLock lock(files_->mu_);
    return files_->uncached_ ? std::optional<uint64_t>(0) : std::nullopt;
  }

  absl::StatusOr<size_t> ReadDirect(uint64_t offset, char* out, size_t size) override {
    const uintptr_t all = offset | size | reinterpret_cast<uintptr_t>(out);
    if (all % kDirectAlign != 0) return absl::InternalError("not aligned");
    MutexLock lock(files_->mu_);
    if (!files_->direct_) return absl::UnimplementedError("");
    ++files_->direct_reads_;
    std::string disk = content_->disk;  // as Linux does, with what is dirty written back first
    for (const Change& change : content_->unsynced) Apply(change, &disk);
    return files_->Read(*content_, disk, offset, out, size);
  }

  absl::Status Sync() override { return files_->Sync(content_.get()); }
  absl::Status Truncate(uint64_t size) override { return files_->Truncate(content_.get(), size); }

  // No call of its own: it only ever helps.
  void Preallocate(uint64_t size) override {
    MutexLock lock(files_->mu_);
    if (files_->UsedBytes() + size > files_->capacity_ || files_->stopped_) return;
    if (content_->cached.size() < size) Add(content_.get(), {Change::kGrow, size, ""});
  }

  absl::StatusOr<uint64_t> Size() override {
    MutexLock lock(files_->mu_);
    return content_->cached.size();
  }

  void DropCache() override {
    MutexLock lock(files_->mu_);
    if (content_->unsynced.empty()) content_->cached = content_->disk;
  }

 private:
  MemoryFileSystem* const files_;
  const std::shared_ptr<Content> content_;
};

MemoryFileSystem::MemoryFileSystem(const MemoryFileSystem& other) {
  MutexLock theirs(other.mu_);
  MutexLock ours(mu_);
  for (const auto& [path, content] : other.names_) {
    names_[path] = std::make_shared<Content>(Content{content->cached, content->cached, {}});
  }
  disk_names_ = names_;
}

bool MemoryFileSystem::Spend(bool* last) {
  *last = false;
  if (stopped_) return false;
  if (calls_left_ < 0) return true;
  if (calls_left_ > 0) --calls_left_;
  if (calls_left_ == 0) {
    stopped_ = true;
    *last = true;
  }
  return true;
}

absl::StatusOr<size_t> MemoryFileSystem::Read(const Content& content, const std::string& bytes,
                                              uint64_t offset, char* out, size_t size) const {
  const size_t from = std::min<size_t>(offset, bytes.size());
  const size_t n = std::min(size, bytes.size() - from);
  bool lost = all_unreadable_ && n > 0;
  for (const auto& [begin, end] : content.unreadable) lost |= from < end && begin < from + n;
  if (lost) return absl::DataLossError("I/O error");
  std::memcpy(out, bytes.data() + from, n);
  return n;
}

uint64_t MemoryFileSystem::UsedBytes() const {
  uint64_t used = 0;
  for (const auto& [path, content] : names_) used += content->cached.size();
  return used;
}

void MemoryFileSystem::Apply(const Change& change, std::string* bytes) {
  const size_t end = change.offset + change.bytes.size();
  if (bytes->size() < end || change.kind == Change::kCut) bytes->resize(end, '\0');
  std::memcpy(bytes->data() + change.offset, change.bytes.data(), change.bytes.size());
}

void MemoryFileSystem::Add(Content* content, Change change) {
  Apply(change, &content->cached);
  content->unsynced.push_back(std::move(change));
}

absl::Status MemoryFileSystem::WriteAt(Content* content, uint64_t offset, std::string bytes) {
  MutexLock lock(mu_);
  bool last = false;
  if (!Spend(&last)) return Stopped();
  const uint64_t used = UsedBytes();
  const uint64_t size = content->cached.size();
  const uint64_t grows = offset + bytes.size() - std::min(size, offset + bytes.size());
  const bool full = used + grows > capacity_;
  if (full) bytes.resize(bytes.size() - std::min<uint64_t>(bytes.size(), used + grows - capacity_));
  if (last) bytes.resize(bytes.size() / 2);
  Add(content, {Change::kWrite, offset, std::move(bytes)});
  if (last) return Stopped();
  return full ? absl::ResourceExhaustedError("no space") : absl::OkStatus();
}

// One that everything stops in has done nothing yet: a restart decides what the disk has.
absl::Status MemoryFileSystem::Sync(Content* content) {
  MutexLock lock(mu_);
  bool last = false;
  if (!Spend(&last) || last) return Stopped();
  const bool fails = failing_syncs_ > 0;
  failing_syncs_ -= fails ? 1 : 0;
  if (!fails) {
    for (const Change& change : content->unsynced) Apply(change, &content->disk);
  }
  content->unsynced.clear();  // no longer dirty; after a failure not on the disk either
  return fails ? absl::InternalError("I/O error") : absl::OkStatus();
}

absl::Status MemoryFileSystem::Truncate(Content* content, uint64_t size) {
  MutexLock lock(mu_);
  bool last = false;
  if (!Spend(&last)) return Stopped();
  Add(content, {Change::kCut, size, ""});
  return last ? Stopped() : absl::OkStatus();
}

void MemoryFileSystem::Apply(const NameChange& change, Names* names) {
  if (!change.from.empty()) names->erase(change.from);
  if (!change.to.empty()) (*names)[change.to] = change.content;
}

absl::Status MemoryFileSystem::ChangeName(NameChange change) {
  bool last = false;
  if (!Spend(&last)) return Stopped();
  Apply(change, &names_);
  unsynced_names_.push_back(std::move(change));
  return last ? Stopped() : absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<File>> MemoryFileSystem::Open(const std::string& path) {
  MutexLock lock(mu_);
  if (!names_.contains(path)) {
    const absl::Status made = ChangeName({"", path, std::make_shared<Content>()});
    if (!made.ok()) return made;
  }
  return std::make_unique<MemoryFile>(this, names_.at(path));
}

absl::StatusOr<std::unique_ptr<File>> MemoryFileSystem::OpenExisting(const std::string& path) {
  MutexLock lock(mu_);
  if (!names_.contains(path)) return absl::NotFoundError("no file " + path);
  return std::make_unique<MemoryFile>(this, names_.at(path));
}

absl::Status MemoryFileSystem::Remove(const std::string& path) {
  MutexLock lock(mu_);
  return names_.contains(path) ? ChangeName({path, "", nullptr}) : absl::OkStatus();
}

absl::Status MemoryFileSystem::Rename(const std::string& from, const std::string& to) {
  MutexLock lock(mu_);
  const auto found = names_.find(from);
  if (found == names_.end()) return absl::InternalError("no file " + from);
  return ChangeName({from, to, found->second});
}

// Also what one of two directories names is durable then: a rename is one change, as in all file
// systems with a journal.
absl::Status MemoryFileSystem::SyncDirectory(const std::string& path) {
  MutexLock lock(mu_);
  bool last = false;
  if (!Spend(&last) || last) return Stopped();
  std::erase_if(unsynced_names_, [&](const NameChange& change) {
    const bool here = ParentOf(change.from) == path || ParentOf(change.to) == path;
    if (here) Apply(change, &disk_names_);
    return here;
  });
  return absl::OkStatus();
}

absl::StatusOr<std::vector<std::string>> MemoryFileSystem::List(const std::string& path) {
  MutexLock lock(mu_);
  const std::string prefix = path + "/";
  std::set<std::string> names;  // files and directories
  for (const auto& [name, content] : names_) {
    if (!name.starts_with(prefix)) continue;
    const std::string rest = name.substr(prefix.size());
    names.insert(rest.substr(0, rest.find('/')));
  }
  return std::vector<std::string>(names.begin(), names.end());
}

absl::StatusOr<uint64_t> MemoryFileSystem::FreeBytes(const std::string&) {
  MutexLock lock(mu_);
  return free_bytes_;
}

void MemoryFileSystem::StopAfter(int calls) {
  MutexLock lock(mu_);
  calls_left_ = calls;
}

bool MemoryFileSystem::stopped() const {
  MutexLock lock(mu_);
  return stopped_;
}

void MemoryFileSystem::RestartProcess() {
  MutexLock lock(mu_);
  stopped_ = false;
  calls_left_ = -1;
  failing_syncs_ = 0;
}

// A sector is written as the cache has it at some moment: with the first few of the changes there
// were. So is the file's size.
void MemoryFileSystem::Tear(Content* content, SeededRandom* random) {
  const size_t changes = content->unsynced.size();
  const auto some = [&] { return random->Next64() % (changes + 1); };
  const size_t of_size = some();
  std::map<uint64_t, size_t> of_sector;
  for (size_t i = 0; i < changes; ++i) {
    const Change& change = content->unsynced[i];
    if (change.kind != Change::kWrite && i < of_size) Apply(change, &content->disk);
    for (size_t at = 0; at < change.bytes.size();) {
      const uint64_t offset = change.offset + at;
      const uint64_t sector = offset / kSectorBytes;
      const size_t bytes = (sector + 1) * kSectorBytes - offset;
      const auto [kept, fresh] = of_sector.try_emplace(sector, 0);
      if (fresh) kept->second = some();
      if (i < kept->second) {
        Apply({Change::kWrite, offset, change.bytes.substr(at, bytes)}, &content->disk);
      }
      at += bytes;
    }
  }
}

// What the disk has of a file after the loss of power.
void MemoryFileSystem::Settle(Content* content, Unsynced unsynced, SeededRandom* random) {
  if (unsynced == Unsynced::kTorn) Tear(content, random);
  if (unsynced == Unsynced::kKept) {
    for (const Change& change : content->unsynced) Apply(change, &content->disk);
  }
  content->unsynced.clear();
  content->cached = content->disk;
}

void MemoryFileSystem::Restart(Unsynced unsynced, uint64_t seed) {
  RestartProcess();
  MutexLock lock(mu_);
  SeededRandom random(seed);
  for (const NameChange& change : std::exchange(unsynced_names_, {})) {
    if (unsynced == Unsynced::kLost) continue;
    if (unsynced == Unsynced::kTorn && random.Next64() % 2 == 0) continue;
    Apply(change, &disk_names_);
  }
  names_ = disk_names_;
  for (const auto& [path, content] : names_) Settle(content.get(), unsynced, &random);
}

void MemoryFileSystem::WriteBack() {
  MutexLock lock(mu_);
  for (const NameChange& change : std::exchange(unsynced_names_, {})) Apply(change, &disk_names_);
  for (const auto& [path, content] : names_) {
    for (const Change& change : std::exchange(content->unsynced, {})) Apply(change, &content->disk);
  }
}

void MemoryFileSystem::FailNextSync(int syncs) {
  MutexLock lock(mu_);
  failing_syncs_ = syncs;
}

void MemoryFileSystem::TruncateEverywhere(uint64_t size) {
  MutexLock lock(mu_);
  for (const auto& [path, content] : names_) {
    for (std::string* bytes : {&content->cached, &content->disk}) {
      bytes->resize(std::min<size_t>(bytes->size(), size));
    }
  }
}

void MemoryFileSystem::FlipBit(const std::string& path, uint64_t offset, int bit) {
  MutexLock lock(mu_);
  Content& content = *names_.at(path);
  for (std::string* bytes : {&content.cached, &content.disk}) {
    if (offset < bytes->size()) (*bytes)[offset] = static_cast<char>((*bytes)[offset] ^ 1 << bit);
  }
}

void MemoryFileSystem::RotBelowCache(const std::string& path, uint64_t offset) {
  MutexLock lock(mu_);
  names_.at(path)->disk.at(offset) ^= 1;
}

void MemoryFileSystem::SetUnreadable(const std::string& path, uint64_t offset, uint64_t size) {
  MutexLock lock(mu_);
  names_.at(path)->unreadable.emplace_back(offset, offset + size);
}

void MemoryFileSystem::SetAllUnreadable(bool unreadable) {
  MutexLock lock(mu_);
  all_unreadable_ = unreadable;
}

void MemoryFileSystem::SetFreeBytes(uint64_t bytes) {
  MutexLock lock(mu_);
  free_bytes_ = bytes;
}

void MemoryFileSystem::SetUncached(bool direct) {
  MutexLock lock(mu_);
  uncached_ = true;
  direct_ = direct;
}

int MemoryFileSystem::direct_reads() const {
  MutexLock lock(mu_);
  return direct_reads_;
}

void MemoryFileSystem::RefuseDirectWrites(bool refuse) {
  MutexLock lock(mu_);
  refuses_direct_writes_ = refuse;
}

uint64_t MemoryFileSystem::direct_written_bytes() const {
  MutexLock lock(mu_);
  return direct_written_bytes_;
}

void MemoryFileSystem::SetCapacity(uint64_t bytes) {
  MutexLock lock(mu_);
  capacity_ = bytes;
}

}  // namespace openefs
