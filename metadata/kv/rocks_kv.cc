// The engine over RocksDB. Its directory holds stores, of which the file `current` names the one
// that counts: installing a snapshot is making another store beside it and renaming `current`. What
// `current` does not name is the remains of a crash, or of a store that was replaced.
#include "metadata/kv/rocks_kv.h"

#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "common/assign_or_return.h"
#include "common/files.h"
#include "common/mutex.h"
#include "common/return_if_error.h"
#include "metadata/kv/checkpoint_keys.h"
#include "metadata/kv/live_files.h"
#include "metadata/kv/rocks_damage.h"
#include "metadata/kv/rocks_store.h"

namespace openefs::metadata {
namespace {

namespace fs = std::filesystem;

constexpr char kCurrentName[] = "current";
constexpr char kStorePrefix[] = "store-";

std::string StoreName(uint64_t number) { return absl::StrFormat("%s%08d", kStorePrefix, number); }

absl::Status IoError(absl::string_view doing, const std::string& path,
                     const std::error_code& error) {
  return absl::InternalError(
      absl::StrCat("metadata store: ", doing, " ", path, ": ", error.message()));
}

// 0: there is none yet.
absl::StatusOr<uint64_t> ReadCurrent(const std::string& directory) {
  const std::string path = absl::StrCat(directory, "/", kCurrentName);
  const auto text = ReadSmallFile(path);
  if (absl::IsNotFound(text.status())) return 0;
  if (!text.ok()) return text.status();
  uint64_t number = 0;
  absl::string_view name = *text;
  const bool good = absl::ConsumePrefix(&name, kStorePrefix) && absl::SimpleAtoi(name, &number) &&
                    number > 0 && *text == StoreName(number);
  if (!good) return absl::DataLossError(absl::StrCat("metadata store: ", path, " is damaged"));
  return number;
}

absl::Status WriteCurrent(const std::string& directory, uint64_t number) {
  return WriteFileDurably(absl::StrCat(directory, "/", kCurrentName), StoreName(number));
}

// Without `current`, a first store is one whose creation was interrupted, and it is empty; a later
// one means that `current` was lost.
absl::StatusOr<uint64_t> ChooseStore(const std::string& directory) {
  auto current = ReadCurrent(directory);
  if (!current.ok() || *current != 0) return current;
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(directory, error)) {
    const std::string name = entry.path().filename().string();
    if (absl::StartsWith(name, kStorePrefix) && name != StoreName(1)) {
      return absl::DataLossError(absl::StrCat("metadata store: ", directory, " has ", name,
                                              " but no file ", kCurrentName));
    }
  }
  if (error) return IoError("list", directory, error);
  return 1;
}

absl::Status RemoveOtherStores(const std::string& directory, uint64_t current) {
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(directory, error)) {
    const std::string name = entry.path().filename().string();
    if (!absl::StartsWith(name, kStorePrefix) || name == StoreName(current)) continue;
    fs::remove_all(entry.path(), error);
    if (error) return IoError("remove", entry.path().string(), error);
  }
  return error ? IoError("list", directory, error) : absl::OkStatus();
}

// Creates an engine's directory, whose first store `fill` makes.
absl::Status CreateWithStore(const std::string& directory,
                             const std::function<absl::Status(const std::string&)>& fill) {
  std::error_code error;
  fs::create_directory(directory, error);
  if (error) return IoError("create", directory, error);
  OPENEFS_RETURN_IF_ERROR(fill(absl::StrCat(directory, "/", StoreName(1))));
  OPENEFS_RETURN_IF_ERROR(WriteCurrent(directory, 1));
  return SyncDirectory(fs::absolute(directory).parent_path().string());
}

class RocksKv final : public ScrubbableKv {
 public:
  RocksKv(std::string directory, uint64_t number, std::shared_ptr<RocksStore> store, StoreKeys keys,
          InstallFaultHook fault)
      : directory_(std::move(directory)),
        keys_(std::move(keys)),
        fault_(std::move(fault)),
        number_(number),
        store_(std::move(store)) {
    if (keys_.node != nullptr) Store()->EncryptPlainTables(*keys_.node);
  }
  // In place of a store that cannot be opened.
  RocksKv(std::string directory, StoreKeys keys, absl::Status damage)
      : directory_(std::move(directory)),
        keys_(std::move(keys)),
        damage_(std::move(damage)),
        number_(ReadCurrent(directory_).value_or(0)) {}

  // The later ones count where a key is there twice.
  absl::Status Write(const KvWrites& writes) override {
    OrderedChanges changes;
    changes.reserve(writes.size());
    for (const Change& change : writes) changes.push_back(&change);
    return WriteOrdered(changes);
  }
  absl::Status WriteOrdered(const OrderedChanges& changes) override {
    const auto store = Store();
    return store == nullptr ? damage_ : store->Write(changes);
  }
  std::unique_ptr<KvSnapshot> Snapshot() override {
    const auto store = Store();
    return store == nullptr ? empty_->Snapshot() : store->Snapshot();
  }
  void NoteDroppedBytes(uint64_t bytes) override {
    if (const auto store = Store()) store->NoteDroppedBytes(bytes);
  }
  absl::Status Flush() override {
    const auto store = Store();
    return store == nullptr ? damage_ : store->Flush();
  }
  absl::StatusOr<ScrubStep> Scrub() override {
    const auto store = Store();
    if (store == nullptr) return damage_;
    return store->Scrub();
  }
  void MarkDamaged(const absl::Status& damage) override {
    if (const auto store = Store()) store->MarkDamaged(damage);
  }
  absl::Status Duplicate(const std::string& directory,
                         const std::function<bool()>& stops) override {
    const auto store = Store();
    if (store == nullptr) return damage_;
    OPENEFS_ASSIGN_OR_RETURN(const std::unique_ptr<LiveFiles> files, store->PinFiles());
    return CreateWithStore(directory,
                           [&](const std::string& to) { return files->DuplicateTo(to, stops); });
  }
  absl::Status Checkpoint(const std::string& directory) override {
    const absl::StatusOr<FinishCheckpoint> finish = BeginCheckpoint(directory);
    return finish.ok() ? (*finish)() : finish.status();
  }
  absl::StatusOr<FinishCheckpoint> BeginCheckpoint(const std::string& directory) override;
  absl::Status Install(const std::string& directory) override;
  absl::Status Clear() override;

 private:
  std::shared_ptr<RocksStore> Store() const {
    MutexLock lock(mu_);
    return store_;
  }
  absl::Status Reached(InstallStep step) const { return fault_ ? fault_(step) : absl::OkStatus(); }
  std::string NextPath() const { return absl::StrCat(directory_, "/", StoreName(number_ + 1)); }
  absl::StatusOr<std::shared_ptr<RocksStore>> OpenCopy(const std::string& from,
                                                       const std::string& to);
  absl::Status SwitchTo(std::shared_ptr<RocksStore> next);

  // Constant.
  const std::string directory_;
  const StoreKeys keys_;
  const InstallFaultHook fault_;
  const absl::Status damage_;  // why store_ is null
  const std::unique_ptr<KvEngine> empty_ = damage_.ok() ? nullptr : MakeMemoryKv();

  // The writer's thread only.
  uint64_t number_;

  mutable Mutex mu_;
  std::shared_ptr<RocksStore> store_ ABSL_GUARDED_BY(mu_);
};

absl::StatusOr<KvEngine::FinishCheckpoint> RocksKv::BeginCheckpoint(const std::string& directory) {
  const auto store = Store();
  if (store == nullptr) return damage_;
  absl::StatusOr<std::unique_ptr<LiveFiles>> pinned = store->PinFiles();
  if (!pinned.ok()) return pinned.status();
  // Copies of the function last as long as the transfer, and must not keep the files pinned.
  auto files = std::make_shared<std::unique_ptr<LiveFiles>>(*std::move(pinned));
  return FinishCheckpoint([files, directory, keys = keys_] {
    absl::Status made = std::exchange(*files, nullptr)->CopyTo(directory);
    if (!made.ok() || keys.node == keys.root) return made;
    return ExportFileKeys(directory, *keys.node, *keys.root);
  });
}

absl::Status RocksKv::Install(const std::string& directory) {
  auto opened = OpenCopy(directory, NextPath());
  if (!opened.ok()) return opened.status();
  return SwitchTo(*std::move(opened));
}

absl::Status RocksKv::Clear() {
  const std::string to = NextPath();
  std::error_code error;
  fs::remove_all(to, error);  // of an attempt that failed
  if (error) return IoError("remove", to, error);
  auto opened = RocksStore::Open(to, keys_.node);
  if (!opened.ok()) return opened.status();
  return SwitchTo(*std::move(opened));
}

// `next` lies in NextPath.
absl::Status RocksKv::SwitchTo(std::shared_ptr<RocksStore> next) {
  if (auto status = Reached(InstallStep::kOpened); !status.ok()) return status;
  if (auto status = WriteCurrent(directory_, number_ + 1); !status.ok()) return status;
  if (auto status = Reached(InstallStep::kCurrent); !status.ok()) return status;
  ++number_;
  if (keys_.node != nullptr) next->EncryptPlainTables(*keys_.node);
  std::shared_ptr<RocksStore> old;
  {
    MutexLock lock(mu_);
    old = std::exchange(store_, std::move(next));
  }
  if (old == nullptr) return RemoveOtherStores(directory_, number_);
  old->Abandon();  // goes here, or with its last snapshot
  return absl::OkStatus();
}

absl::StatusOr<std::shared_ptr<RocksStore>> RocksKv::OpenCopy(const std::string& from,
                                                              const std::string& to) {
  std::error_code error;
  fs::remove_all(to, error);  // of an attempt that failed
  if (error) return IoError("remove", to, error);
  if (auto status = Reached(InstallStep::kBegun); !status.ok()) return status;
  // Tables and blob files never change but for the keys in their heads, which another store may
  // need as they are. What RocksDB may write to is copied.
  const auto may_share = [&from, heads_change = HasExportedKeys(from)](std::string_view name) {
    std::error_code unknown;
    if (heads_change && fs::hard_link_count(fs::path(from) / name, unknown) != 1) return false;
    return name.ends_with(".sst") || name.ends_with(".blob");
  };
  if (auto status = CloneDirectory(from, to, may_share); !status.ok()) return status;
  if (auto status = Reached(InstallStep::kCloned); !status.ok()) return status;
  if (!fs::exists(absl::StrCat(to, "/CURRENT"), error)) {
    return absl::DataLossError(absl::StrCat("metadata store: ", from, " is not a checkpoint"));
  }
  if (auto status = ImportFileKeys(to, keys_.node.get()); !status.ok()) return status;
  auto store = RocksStore::Open(to, keys_.node);
  if (absl::IsFailedPrecondition(store.status())) return store;  // sound, with another root key
  // What another replica's disk has damaged must not take the place of what is good here.
  if (!store.ok()) return absl::DataLossError(store.status().message());
  if (auto status = (*store)->Verify(); !status.ok()) return status;
  return store;
}

absl::StatusOr<std::unique_ptr<ScrubbableKv>> OpenCurrentStore(const std::string& directory,
                                                               StoreKeys keys,
                                                               InstallFaultHook fault) {
  std::error_code error;
  const bool created = fs::create_directories(directory, error);
  if (error) return IoError("create", directory, error);
  if (created) {
    const std::string parent = fs::absolute(directory).lexically_normal().parent_path().string();
    if (auto status = SyncDirectory(parent); !status.ok()) return status;
  }
  const auto current = ChooseStore(directory);
  if (!current.ok()) return current.status();
  const std::string path = absl::StrCat(directory, "/", StoreName(*current));
  if (fs::exists(fs::path(directory) / kCurrentName, error) || error) {
    if (auto status = CheckUndamaged(path, keys.node.get()); !status.ok()) return status;
  }
  auto store = RocksStore::Open(path, keys.node);
  if (!store.ok()) return store.status();
  // Before the others go: who wrote `current` may have been killed before that was durable.
  if (auto status = WriteCurrent(directory, *current); !status.ok()) return status;
  if (auto status = RemoveOtherStores(directory, *current); !status.ok()) return status;
  return std::make_unique<RocksKv>(directory, *current, *std::move(store), std::move(keys),
                                   std::move(fault));
}

}  // namespace

absl::StatusOr<std::unique_ptr<KvEngine>> OpenRocksKv(const std::string& directory,
                                                      InstallFaultHook fault) {
  return OpenRocksKv(directory, StoreKeys(), std::move(fault));
}

absl::StatusOr<std::unique_ptr<KvEngine>> OpenRocksKv(const std::string& directory, StoreKeys keys,
                                                      InstallFaultHook fault) {
  return OpenCurrentStore(directory, std::move(keys), std::move(fault));
}

absl::StatusOr<std::unique_ptr<ScrubbableKv>> OpenScrubbableKv(const std::string& directory,
                                                               const StoreKeys& keys,
                                                               absl::Status* damage) {
  auto engine = OpenCurrentStore(directory, keys, nullptr);
  if (damage == nullptr || !absl::IsDataLoss(engine.status())) return engine;
  *damage = engine.status();
  return std::make_unique<RocksKv>(directory, keys, *damage);
}

absl::StatusOr<std::unique_ptr<KvEngine>> OpenVerifiedRocksKv(const std::string& directory,
                                                              StoreKeys keys) {
  const auto current = ReadCurrent(directory);
  if (!current.ok()) return current.status();
  const absl::Status removed =
      RemoveDamageMarker(absl::StrCat(directory, "/", StoreName(*current)));
  if (!removed.ok()) return removed;
  return OpenRocksKv(directory, std::move(keys));
}

absl::StatusOr<std::string> FindRocksStore(const std::string& directory) {
  const std::string named =
      absl::StrCat(directory, "/", StoreName(ReadCurrent(directory).value_or(0)));
  std::error_code error;
  if (fs::exists(named, error)) return named;
  std::string oldest;  // a later one may be an installation that was interrupted
  for (const auto& entry : fs::directory_iterator(directory, error)) {
    if (!entry.path().filename().string().starts_with(kStorePrefix)) continue;
    if (oldest.empty() || entry.path().string() < oldest) oldest = entry.path().string();
  }
  if (oldest.empty()) return absl::NotFoundError(directory + " holds no metadata store");
  return oldest;
}

bool HasRocksKv(const std::string& directory) {
  std::error_code unknown;
  return fs::exists(fs::path(directory) / kCurrentName, unknown) || unknown;
}

absl::Status CopyRocksKv(const std::string& from, const std::string& to) {
  OPENEFS_ASSIGN_OR_RETURN(const std::string store, FindRocksStore(from));
  return CreateWithStore(to, [&store](const std::string& copy) {
    return CloneDirectory(store, copy, [](std::string_view) { return false; });
  });
}

absl::StatusOr<std::unique_ptr<KvSnapshot>> ReadRocksKv(const std::string& directory) {
  return ReadRocksKv(directory, nullptr);
}

absl::StatusOr<std::unique_ptr<KvSnapshot>> ReadRocksKv(const std::string& directory,
                                                        const NodeKeyPtr& node_key) {
  const auto current = ReadCurrent(directory);
  if (!current.ok()) return current.status();
  if (*current == 0) {
    return absl::NotFoundError(absl::StrCat(directory, " holds no metadata store"));
  }
  auto store =
      RocksStore::OpenForReading(absl::StrCat(directory, "/", StoreName(*current)), node_key);
  if (!store.ok()) return store.status();
  return (*store)->Snapshot();
}

}  // namespace openefs::metadata
