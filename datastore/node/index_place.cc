#include "datastore/node/index_place.h"

#include <filesystem>
#include <map>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/assign_or_return.h"
#include "common/files.h"
#include "common/log.h"
#include "common/random.h"
#include "common/return_if_error.h"
#include "datastore/node/index.h"

namespace openefs::datastore {
namespace {

constexpr char kPlaceFile[] = "/index_place";
constexpr char kRunFile[] = "/run";

// The contents of kPlaceFile. A run records its id here before it does so beside the index.
struct PlaceRecord {
  std::string run;
  std::string previous_run;
  std::string directory;
};

absl::Status PathError(const std::string& path, const std::error_code& error) {
  if (!error) return absl::OkStatus();
  return absl::InternalError(absl::StrCat(path, ": ", error.message()));
}

absl::Status Explained(const absl::Status& status, const std::string& before,
                       const std::string& after = "") {
  if (status.ok()) return status;
  return absl::Status(status.code(), absl::StrCat(before, ": ", status.message(), after));
}

absl::StatusOr<bool> PathExists(const std::string& path) {
  std::error_code error;
  const bool exists = std::filesystem::exists(path, error);
  OPENEFS_RETURN_IF_ERROR(PathError(path, error));
  return exists;
}

absl::Status RenameTree(const std::string& from, const std::string& to) {
  std::error_code error;
  std::filesystem::rename(from, to, error);
  OPENEFS_RETURN_IF_ERROR(PathError(from, error));
  return SyncDirectory(std::filesystem::path(to).parent_path());
}

absl::Status RemoveRemains(const std::string& path) {
  std::error_code error;
  std::filesystem::remove_all(path, error);
  return PathError(path, error);
}

// A crash leaves all of it under its name, or nothing.
absl::Status RemoveTree(const std::string& path) {
  const std::string old = path + ".old";
  OPENEFS_RETURN_IF_ERROR(RemoveRemains(old));
  OPENEFS_ASSIGN_OR_RETURN(const bool exists, PathExists(path));
  if (exists) OPENEFS_RETURN_IF_ERROR(RenameTree(path, old));
  return RemoveRemains(old);
}

absl::Status RemoveIndex(const std::string& path) {
  OPENEFS_RETURN_IF_ERROR(RemoveTree(path));
  return RemoveRemains(Index::DamageMark(path));
}

std::string NewRunId() { return absl::BytesToHexString(SystemRandom::Get()->Bytes(8)); }

class IndexPlacer {
 public:
  IndexPlacer(const DataNodeOptions& options, const std::string& store_id, const FitsLog& fits_log)
      : options_(options),
        store_(absl::BytesToHexString(store_id)),
        fits_log_(fits_log),
        inside_{options.directory, nullptr} {}

  absl::StatusOr<IndexPlace> Run() {
    OPENEFS_RETURN_IF_ERROR(ReadRecord());
    OPENEFS_RETURN_IF_ERROR(Explained(OpenWanted(), "index_dir"));
    for (const char* suffix : {".tmp", ".old"}) {
      OPENEFS_RETURN_IF_ERROR(RemoveRemains(inside_.IndexPath() + suffix));
      OPENEFS_RETURN_IF_ERROR(RemoveRemains(wanted_.IndexPath() + suffix));
    }
    if (record_.has_value() || wanted_.is_outside()) {
      OPENEFS_ASSIGN_OR_RETURN(const IndexPlace* const source, FindSource());
      OPENEFS_RETURN_IF_ERROR(TakeFrom(source));
      OPENEFS_RETURN_IF_ERROR(wanted_.is_outside() ? CommitOutside() : CommitInside());
      RemoveFormer();
    }
    return std::move(wanted_);
  }

 private:
  std::map<std::string, std::string> Identity() const {
    return {{"role", "datanode-index"}, {"store", store_}};
  }

  // A damaged record names no run, so the index is rebuilt.
  absl::Status ReadRecord() {
    const absl::StatusOr<std::string> text = ReadDurableFile(options_.directory + kPlaceFile);
    if (absl::IsNotFound(text.status())) return absl::OkStatus();
    OPENEFS_RETURN_IF_ERROR(text.status());
    const std::vector<std::string> fields = absl::StrSplit(*text, absl::MaxSplits('\n', 2));
    record_ = fields.size() == 3 ? PlaceRecord{fields[0], fields[1], fields[2]} : PlaceRecord{};
    return absl::OkStatus();
  }

  // Creating index_directory would hide a missing mount, and cost a read of the whole data disk.
  absl::Status OpenWanted() {
    const std::string& parent = options_.index_directory;
    wanted_.directory = options_.directory;
    if (parent.empty()) return absl::OkStatus();
    OPENEFS_ASSIGN_OR_RETURN(const bool exists, PathExists(parent));
    if (!exists) {
      return absl::FailedPreconditionError(
          absl::StrCat(parent, " does not exist: mount its disk, or create it on a new one"));
    }
    const std::string prefix =
        absl::StrCat("node", options_.node_id, "-",
                     absl::BytesToHexString(options_.cluster_id.substr(0, 4)), "-");
    wanted_.directory = std::filesystem::path(parent) / (prefix + store_);
    OPENEFS_ASSIGN_OR_RETURN(wanted_.lock, StoreDirectory::Open(wanted_.directory, Identity()));
    // The disk of another store may only be unmounted, so its index stays.
    OPENEFS_ASSIGN_OR_RETURN(const auto names, PosixFileSystem()->List(parent));
    for (const std::string& name : names) {
      if (!name.starts_with(prefix) || name == prefix + store_) continue;
      Log(LogLevel::kWarning, "datastore.index_of_another_disk",
          {{"node", options_.node_id}, {"directory", absl::StrCat(parent, "/", name)}});
    }
    return absl::OkStatus();
  }

  // The former disk may be full or read-only, so nothing is written to it.
  absl::Status OpenFormer() {
    if (!record_.has_value() || record_->directory.empty()) return absl::OkStatus();
    std::error_code missing;
    if (std::filesystem::equivalent(record_->directory, wanted_.directory, missing)) {
      return absl::OkStatus();
    }
    auto lock = StoreDirectory::OpenForReading(record_->directory, Identity());
    if (!lock.ok()) return absl::IsNotFound(lock.status()) ? absl::OkStatus() : lock.status();
    former_ = {record_->directory, *std::move(lock)};
    return absl::OkStatus();
  }

  // Null: no place has this store's index.
  absl::StatusOr<const IndexPlace*> FindSource() {
    const absl::Status opened = OpenFormer();
    OPENEFS_ASSIGN_OR_RETURN(const bool is_inside, PathExists(inside_.IndexPath()));
    if (is_inside) return wanted_.is_outside() ? &inside_ : &wanted_;
    OPENEFS_RETURN_IF_ERROR(MoveError(opened));
    for (const IndexPlace* place : {&former_, &wanted_}) {
      if (!place->is_outside() || !record_.has_value()) continue;
      const absl::StatusOr<std::string> run = ReadSmallFile(place->directory + kRunFile);
      if (absl::IsNotFound(run.status())) continue;
      OPENEFS_RETURN_IF_ERROR(run.status());
      if (run->empty() || (*run != record_->run && *run != record_->previous_run)) continue;
      run_ = *run;
      return place;
    }
    return static_cast<const IndexPlace*>(nullptr);
  }

  absl::Status TakeFrom(const IndexPlace* source) {
    if (source == nullptr) {
      if (record_.has_value()) LogRebuild("it is missing, or from another run of this store");
      return RemoveIndex(wanted_.IndexPath());
    }
    if (source == &wanted_) {
      return wanted_.is_outside() ? RemoveUnlessFit(wanted_.IndexPath()) : absl::OkStatus();
    }
    OPENEFS_RETURN_IF_ERROR(RemoveIndex(wanted_.IndexPath()));
    const std::string from = source->IndexPath();
    OPENEFS_ASSIGN_OR_RETURN(const bool exists, PathExists(from));
    OPENEFS_ASSIGN_OR_RETURN(const bool is_damaged, PathExists(Index::DamageMark(from)));
    if (!exists || is_damaged) {
      LogRebuild("it is missing or damaged");
      return absl::OkStatus();
    }
    const std::string copy = wanted_.IndexPath() + ".tmp";
    const absl::Status moved = CopyThrough(from, copy);
    if (!moved.ok()) RemoveRemains(copy).IgnoreError();  // it may have filled the disk
    return MoveError(moved);
  }

  absl::Status CopyThrough(const std::string& from, const std::string& copy) {
    Log(LogLevel::kInfo, "datastore.moving_index", {{"from", from}, {"to", wanted_.IndexPath()}});
    OPENEFS_RETURN_IF_ERROR(
        CloneDirectory(from, copy, [](std::string_view name) { return name.ends_with(".sst"); }));
    OPENEFS_RETURN_IF_ERROR(RemoveUnlessFit(copy));
    OPENEFS_ASSIGN_OR_RETURN(const bool fits, PathExists(copy));
    return fits ? RenameTree(copy, wanted_.IndexPath()) : absl::OkStatus();
  }

  absl::Status RemoveUnlessFit(const std::string& path) {
    OPENEFS_ASSIGN_OR_RETURN(const bool fits, fits_log_(path));
    if (fits) return absl::OkStatus();
    LogRebuild("it does not agree with the segment files");
    return RemoveIndex(path);
  }

  // At every step, the directory that the record names has one of the record's two runs.
  absl::Status CommitOutside() {
    const std::string run_path = wanted_.directory + kRunFile;
    const std::string previous = run_.empty() ? NewRunId() : run_;
    const std::string run = NewRunId();
    OPENEFS_RETURN_IF_ERROR(WriteFileDurably(run_path, previous));
    OPENEFS_RETURN_IF_ERROR(
        WriteFileDurably(options_.directory + kPlaceFile,
                         absl::StrCat(run, "\n", previous, "\n", wanted_.directory)));
    OPENEFS_RETURN_IF_ERROR(WriteFileDurably(run_path, run));
    return RemoveIndex(inside_.IndexPath());
  }

  absl::Status CommitInside() {
    OPENEFS_RETURN_IF_ERROR(RemoveRemains(options_.directory + kPlaceFile));
    return SyncDirectory(options_.directory);
  }

  void RemoveFormer() {
    const absl::Status removed =
        former_.is_outside() ? RemoveTree(former_.directory) : absl::OkStatus();
    if (removed.ok()) return;
    Log(LogLevel::kWarning, "datastore.former_index_not_removed", {{"error", removed.ToString()}});
  }

  absl::Status MoveError(const absl::Status& status) const {
    const std::string way_out = absl::StrCat("; if its former disk is lost, delete ",
                                             options_.directory, kPlaceFile, " to rebuild it");
    return Explained(status, "cannot move the index to " + wanted_.directory,
                     record_.has_value() ? way_out : "");
  }

  void LogRebuild(const char* why) const {
    Log(LogLevel::kError, "datastore.index_rebuilt",
        {{"directory", wanted_.IndexPath()}, {"why", why}});
  }

  const DataNodeOptions& options_;
  const std::string store_;  // in hex
  const FitsLog& fits_log_;
  const IndexPlace inside_;
  std::optional<PlaceRecord> record_;
  IndexPlace wanted_;
  IndexPlace former_;  // the record's, if that exists and is not the wanted one
  std::string run_;    // of the source, if that is outside
};

}  // namespace

absl::StatusOr<IndexPlace> PlaceIndex(const DataNodeOptions& options, const std::string& store_id,
                                      const FitsLog& fits_log) {
  return IndexPlacer(options, store_id, fits_log).Run();
}

}  // namespace openefs::datastore
