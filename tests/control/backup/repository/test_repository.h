// A repository in a temporary directory, with faults on request.
#pragma once

#include <atomic>
#include <catch2/catch.hpp>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "common/assign_or_return.h"
#include "common/random.h"
#include "common/return_if_error.h"
#include "control/backup/repository/prune.h"
#include "control/backup/repository/read_queue.h"
#include "control/backup/repository/tree_reader.h"
#include "control/backup/repository/tree_writer.h"
#include "control/web/object_store/directory_store.h"
#include "tests/common/temp_dir.h"

namespace openefs::control::repository_testing {

inline constexpr char kSourceId[] = "fs-00000000000000001";

inline void Must(const absl::Status& status) {
  if (!status.ok()) FAIL(status.ToString());
}
template <typename T>
T Must(absl::StatusOr<T> result) {
  Must(result.status());
  return *std::move(result);
}

class FaultyStore final : public ObjectStore {
 public:
  explicit FaultyStore(const std::string& path) : real_(MakeDirectoryStore(path, {"config"})) {
    Must(real_->Put("config", ""));
  }

  absl::Status Put(const std::string& name, std::string bytes) override {
    if (full) return absl::ResourceExhaustedError("full");
    return Call([&] { return real_->Put(name, std::move(bytes)); });
  }
  absl::Status Create(const std::string& name, const std::string& bytes) override {
    if (full) return absl::ResourceExhaustedError("full");
    return Call([&] { return real_->Create(name, bytes); });
  }
  absl::StatusOr<std::string> Get(const std::string& name, uint64_t offset,
                                  size_t length) override {
    return Call([&] { return real_->Get(name, offset, length); });
  }
  absl::Status ListWithSizes(const std::string& prefix, SizeVisitor visit) override {
    return Call([&] { return real_->ListWithSizes(prefix, visit); });
  }
  absl::Status Delete(const std::string& name) override {
    return Call([&] { return real_->Delete(name); });
  }

  // The caller dies in the nth call from now: that one and all later ones fail.
  void CrashAt(int call, bool after_effect) {
    crash_at_ = calls + call;
    after_effect_ = after_effect;
  }
  // Returns whether the crash happened.
  bool Recover() { return calls >= std::exchange(crash_at_, INT32_MAX); }

  std::atomic<int> calls = 0;
  bool full = false;
  std::function<void(int call)> before_call = [](int) {};

 private:
  template <typename Run>
  auto Call(Run run) -> decltype(run()) {
    const int call = ++calls;
    before_call(call);
    if (call < crash_at_) return run();
    if (call == crash_at_ && after_effect_) (void)run();
    return absl::UnavailableError("crashed");
  }

  const std::unique_ptr<ObjectStore> real_;
  int crash_at_ = INT32_MAX;
  bool after_effect_ = false;
};

// Key to file data. As changes, empty data deletes.
using DataByKey = std::map<std::string, std::string>;

struct TestRepository {
  pb::TreeEntry Apply(const pb::TreeEntry& root, const DataByKey& changes) const {
    TreeWriter writer(repository, kSourceId);
    for (const auto& [key, data] : changes)
      Must(data.empty() ? writer.Delete(key) : writer.Put(key, "value", data));
    return Must(writer.Commit(root));
  }

  pb::BackupManifest Publish(const std::string& id, const pb::TreeEntry& root) {
    pb::BackupManifest manifest;
    manifest.set_id(id);
    manifest.mutable_file_system()->set_id(kSourceId);
    manifest.set_row_format(1);
    *manifest.mutable_root() = root;
    Must(repository.WriteManifest(manifest));
    activity.points.insert(id);
    return manifest;
  }

  void DeletePoint(const std::string& id) {
    activity.points.erase(id);
    Must(repository.DeletePoint({kSourceId, id}));
  }

  absl::StatusOr<DataByKey> ReadPoint(const std::string& id) const {
    const auto manifest = repository.ReadManifest({kSourceId, id});
    if (!manifest.ok()) return manifest.status();
    TreeReader tree(repository, kSourceId, manifest->root());
    DataByKey rows;
    ReadQueue reads(&tree.packs());
    const auto keep = [&rows](const pb::TreeEntry& entry, const ChunkData& data) {
      if (data.ok()) rows[entry.key()] = *data;
      return data.status();
    };
    for (std::string key;;) {
      OPENEFS_ASSIGN_OR_RETURN(const pb::TreeEntry* entry, tree.Seek(key));
      if (entry == nullptr) break;
      key = SuccessorKey(entry->key());
      OPENEFS_RETURN_IF_ERROR(reads.Add(*entry, keep));
    }
    OPENEFS_RETURN_IF_ERROR(reads.Drain());
    OPENEFS_RETURN_IF_ERROR(FindUnhealthyPacks(repository, kSourceId, manifest->root()).status());
    return rows;
  }

  // The names of the packs that the tree's index lists.
  std::set<std::string> PacksOf(const pb::TreeEntry& root, PackKind kind) const {
    TreeReader index(repository, kSourceId, root.pack_index());
    std::set<std::string> names;
    for (const auto* entry = Must(index.Seek("")); entry != nullptr;
         entry = Must(index.Seek(SuccessorKey(entry->key())))) {
      if (entry->key().starts_with(static_cast<char>(kind)))
        names.insert(PackName(kSourceId, entry->key().substr(1)));
    }
    return names;
  }

  void FlipLastBit(const std::string& name) const {
    std::string bytes = Must(store->Get(name, 0, kMaxObjectBytes));
    bytes.back() ^= 1;
    Must(store->Put(name, bytes));
  }

  absl::StatusOr<PruneResult> RunPrune() const {
    return Prune(repository, kSourceId,
                 [this] { return absl::StatusOr<BackupActivity>(activity); });
  }

  std::set<std::string> Objects(const std::string& prefix = "packs/") const {
    std::set<std::string> names;
    Must(store->List(prefix, [&](const std::string& name) {
      names.insert(name);
      return absl::OkStatus();
    }));
    return names;
  }

  uint64_t PackBytes() const {
    uint64_t bytes = 0;
    for (const std::string& name : Objects()) bytes += std::filesystem::file_size(directory / name);
    return bytes;
  }

  TempDir directory;
  std::shared_ptr<FaultyStore> store = std::make_shared<FaultyStore>(directory.path());
  Repository repository{store, SealingKey(std::string(SealingKey::kBytes, 'k'))};
  BackupActivity activity;
  SeededRandom random{1};
};

}  // namespace openefs::control::repository_testing
