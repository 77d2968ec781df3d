// A file system in memory that stops at any call that changes it, and then forgets what was not
// synced, or tears it, or keeps it, as the test wants: contents of files and names in directories.
// The one disk below the logs of data nodes and of metadata nodes, in tests and simulators.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/file_system.h"
#include "common/mutex.h"
#include "common/random.h"

namespace openefs {

class MemoryFileSystem final : public FileSystem {
 public:
  // What a loss of power leaves of what was not synced. Torn: any sectors of the files, and any of
  // the changes of names.
  enum class Unsynced { kLost, kKept, kTorn };

  MemoryFileSystem() = default;
  // The files of another one as a process sees them, all of it durable.
  explicit MemoryFileSystem(const MemoryFileSystem& other);

  absl::StatusOr<std::unique_ptr<File>> Open(const std::string& path) override;
  absl::StatusOr<std::unique_ptr<File>> OpenExisting(const std::string& path) override;
  absl::Status Remove(const std::string& path) override;
  absl::Status Rename(const std::string& from, const std::string& to) override;
  absl::Status SyncDirectory(const std::string& path) override;
  absl::StatusOr<std::vector<std::string>> List(const std::string& path) override;
  absl::StatusOr<uint64_t> FreeBytes(const std::string& path) override;

  // After this many more calls that change the disk everything stops: the last of them is done in
  // part, later ones fail. Then one of the two below, once all files are closed.
  void StopAfter(int calls);
  void NeverStop() { StopAfter(-1); }
  bool stopped() const;
  // The process was killed. The next one sees all that was written, synced or not.
  void RestartProcess();
  // The machine lost power. `seed` decides what kTorn tears.
  void Restart(Unsynced unsynced, uint64_t seed);

  // Everything that was written is on the disk, as it comes to be after half a minute.
  void WriteBack();
  // The next ones fail, and forget, as Linux does, that the pages were dirty.
  void FailNextSync(int syncs = 1);
  void TruncateEverywhere(uint64_t size);  // cache and disk, of every file longer than that
  void FlipBit(const std::string& path, uint64_t offset, int bit);  // cache and disk
  void RotBelowCache(const std::string& path, uint64_t offset);     // the cache stays as it was
  // Reads that touch these bytes are DATA_LOSS from now on.
  void SetUnreadable(const std::string& path, uint64_t offset, uint64_t size);
  void SetAllUnreadable(bool unreadable);
  void SetFreeBytes(uint64_t bytes);  // as FreeBytes reports
  // From now on files say that nothing of them is cached; without direct reads, unless `direct`.
  void SetUncached(bool direct);
  int direct_reads() const;
  void RefuseDirectWrites(bool refuse);
  uint64_t direct_written_bytes() const;
  void SetCapacity(uint64_t bytes);  // of all files: writes beyond it are RESOURCE_EXHAUSTED

 private:
  // One change of a file that no sync has covered.
  struct Change {
    enum Kind { kWrite, kGrow, kCut } kind;  // the latter two: to `offset`
    uint64_t offset;
    std::string bytes;
  };
  struct Content {
    std::string cached;                                          // what processes see
    std::string disk;                                            // what is there after losing power
    std::vector<Change> unsynced;                                // between the two
    std::vector<std::pair<uint64_t, uint64_t>> unreadable = {};  // from, to
  };
  using Names = std::map<std::string, std::shared_ptr<Content>>;
  // One change of names that no sync has covered. Empty `from`: made; empty `to`: removed.
  struct NameChange {
    std::string from;
    std::string to;
    std::shared_ptr<Content> content;
  };
  class MemoryFile;

  // True: the call may be done. `last`: only in part.
  bool Spend(bool* last) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status WriteAt(Content* content, uint64_t offset, std::string bytes);
  absl::Status Sync(Content* content);
  absl::Status Truncate(Content* content, uint64_t size);
  absl::Status ChangeName(NameChange change) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::StatusOr<size_t> Read(const Content& content, const std::string& bytes, uint64_t offset,
                              char* out, size_t size) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  uint64_t UsedBytes() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  static void Add(Content* content, Change change);
  static void Apply(const Change& change, std::string* bytes);
  static void Apply(const NameChange& change, Names* names);
  static void Tear(Content* content, SeededRandom* random);
  static void Settle(Content* content, Unsynced unsynced, SeededRandom* random);

  mutable Mutex mu_;
  Names names_ ABSL_GUARDED_BY(mu_);                             // what processes see
  Names disk_names_ ABSL_GUARDED_BY(mu_);                        // what is there after losing power
  std::vector<NameChange> unsynced_names_ ABSL_GUARDED_BY(mu_);  // between the two
  int calls_left_ ABSL_GUARDED_BY(mu_) = -1;
  bool stopped_ ABSL_GUARDED_BY(mu_) = false;
  int failing_syncs_ ABSL_GUARDED_BY(mu_) = 0;
  bool all_unreadable_ ABSL_GUARDED_BY(mu_) = false;
  bool uncached_ ABSL_GUARDED_BY(mu_) = false;
  bool direct_ ABSL_GUARDED_BY(mu_) = false;
  int direct_reads_ ABSL_GUARDED_BY(mu_) = 0;
  bool refuses_direct_writes_ ABSL_GUARDED_BY(mu_) = false;
  uint64_t direct_written_bytes_ ABSL_GUARDED_BY(mu_) = 0;
  uint64_t free_bytes_ ABSL_GUARDED_BY(mu_) = uint64_t{1} << 40;
  uint64_t capacity_ ABSL_GUARDED_BY(mu_) = uint64_t{1} << 40;
};

}  // namespace openefs
