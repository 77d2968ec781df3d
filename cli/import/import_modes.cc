// `openefs import set-modes` and `check-modes`. A tree is copied with modes that admit only the
// owners. These commands then give each file the widest mode that its source's ACL allows, and
// check that.
#include <fcntl.h>
#include <sys/stat.h>

#include <CLI/CLI.hpp>
#include <atomic>
#include <cerrno>
#include <memory>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "cli/import/source_acls.h"
#include "cli/import/tree_pair.h"
#include "cli/input/command.h"
#include "cli/output/notice.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/health/status/phrases.h"
#include "control/web/object_store/descriptor.h"

namespace openefs::cli {
namespace {

struct ImportOptions {
  std::string source;
  std::string copy;
  bool assume_no_acls = false;
  bool sets = false;  // otherwise it only checks
};

// A mode is right only for the owners and the contents that it was meant for. Null: they are equal.
const char* DifferenceOf(const struct stat& source, const struct stat& copy) {
  if ((source.st_mode & S_IFMT) != (copy.st_mode & S_IFMT)) return "type";
  if (source.st_uid != copy.st_uid || source.st_gid != copy.st_gid) return "owner or group";
  const bool is_same = source.st_size == copy.st_size && source.st_mtime == copy.st_mtime;
  return is_same || !S_ISREG(source.st_mode) ? nullptr : "size or time";
}

// Any thread.
class ImportedModes {
 public:
  explicit ImportedModes(const ImportOptions& options)
      : options_(options), acls_(options.assume_no_acls) {}

  absl::Status Run() {
    const TreeVisitor visitor = {
        .visit = [this](const TreeEntry& entry) { Note(entry.path, Visit(entry)); },
        .visit_roots = [this](const TreeEntry& entry) { return VisitRoots(entry); },
        .fail = [this](const std::string& path, const absl::Status& why) { Note(path, why); }};
    OPENEFS_RETURN_IF_ERROR(WalkTreePair(options_.source, options_.copy, visitor));
    if (options_.sets) {
      SafePrintf("%s, of which %d had an ACL and %d were narrowed\n",
                 control::Counted(files_, "file"), with_acls_.load(), narrowed_.load());
    }
    if (faults_ == 0) return absl::OkStatus();
    return absl::FailedPreconditionError(absl::StrCat(
        control::Counted(faults_, "file"),
        options_.sets
            ? " did not get a mode; remove the cause, and repeat the copy and this command"
            : " did not pass the check"));
  }

 private:
  void Note(const std::string& path, const absl::Status& status) {
    if (status.ok()) return;
    ++faults_;
    PrintNotice(absl::StrCat(path, ": ", status.message()));
  }

  absl::Status VisitRoots(const TreeEntry& roots) {
    struct stat source = {};
    struct stat copy = {};
    if (::stat(roots.source.c_str(), &source) != 0 || ::stat(roots.copy.c_str(), &copy) != 0) {
      return absl::ErrnoToStatus(errno, roots.source);
    }
    if (source.st_dev == copy.st_dev && source.st_ino == copy.st_ino) {
      return absl::InvalidArgumentError("the source and the copy are the same directory");
    }
    // With the two swapped, every file of the source would become private.
    constexpr mode_t kShared = S_IRWXG | S_IRWXO;
    if (options_.sets && (source.st_mode & kShared) == 0 && (copy.st_mode & kShared) != 0) {
      return absl::InvalidArgumentError(absl::StrCat(options_.source, " is private and ",
                                                     options_.copy, " is not; name the source ",
                                                     "first, or repeat the copy"));
    }
    if (const absl::Status shown = acls_.ModeOf(roots.source, source).status(); !shown.ok()) {
      return {shown.code(), absl::StrCat(options_.source, ": ", shown.message())};
    }
    Note(roots.path, Visit(roots));
    return absl::OkStatus();
  }

  absl::Status Visit(const TreeEntry& entry) {
    struct stat source = {};
    if (::lstat(entry.source.c_str(), &source) != 0) {
      return absl::ErrnoToStatus(errno, "in the source");
    }
    if (S_ISLNK(source.st_mode)) return absl::OkStatus();
    ++files_;
    OPENEFS_ASSIGN_OR_RETURN(const acl::ModeOfAcl wanted, acls_.ModeOf(entry.source, source));
    // By a descriptor, the file that is compared is the one that gets the mode.
    const control::FileDescriptor file(::open(entry.copy.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
    struct stat copy = {};
    if (!file.valid() || ::fstat(file.get(), &copy) != 0) {
      return absl::ErrnoToStatus(errno, "in the copy");
    }
    const uint32_t mode = copy.st_mode & ALLPERMS;
    if (!options_.sets && mode != wanted.mode) {
      return absl::FailedPreconditionError(
          absl::StrFormat("its mode is %04o, and should be %04o", mode, wanted.mode));
    }
    if (const char* const difference = DifferenceOf(source, copy)) {
      return absl::FailedPreconditionError(absl::StrCat("the copy has another ", difference));
    }
    if (!options_.sets) return absl::OkStatus();
    const std::string path = absl::StrCat("/proc/self/fd/", file.get());
    if (mode != wanted.mode && ::chmod(path.c_str(), wanted.mode) != 0) {
      return absl::ErrnoToStatus(errno, "cannot set its mode");
    }
    ReportAcl(entry.path, source.st_mode & ALLPERMS, wanted);
    return absl::OkStatus();
  }

  void ReportAcl(const std::string& path, uint32_t shown, const acl::ModeOfAcl& wanted) {
    const bool is_narrowed = wanted.mode != shown;
    if (!is_narrowed && !wanted.has_names && !wanted.is_inherited) return;
    ++with_acls_;
    narrowed_ += is_narrowed ? 1 : 0;
    SafePrintf("%04o -> %04o  %s  %s\n", shown, wanted.mode,
               wanted.is_inherited ? "default ACL" : "ACL        ", path);
  }

  const ImportOptions& options_;
  SourceAcls acls_;
  std::atomic<uint64_t> files_ = 0;
  std::atomic<uint64_t> with_acls_ = 0;
  std::atomic<uint64_t> narrowed_ = 0;
  std::atomic<uint64_t> faults_ = 0;
};

void AddModesCommand(CLI::App& command, bool sets, int* exit_code) {
  auto options = std::make_shared<ImportOptions>();
  options->sets = sets;
  command.add_option("source", options->source, "Directory that was copied")
      ->required()
      ->check(CLI::ExistingDirectory);
  command.add_option("copy", options->copy, "Its copy, on a mounted file system")
      ->required()
      ->check(CLI::ExistingDirectory);
  command.add_flag("--assume-no-acls", options->assume_no_acls,
                   "Trust the modes of a source that shows no ACLs, such as EFS");
  command.callback([options, exit_code] {
    const absl::Status status = ImportedModes(*options).Run();
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace

void AddImportCommands(CLI::App& app, int* exit_code) {
  CLI::App* commands = app.add_subcommand("import", "Finish a copy from another file system");
  commands->require_subcommand(1);
  AddModesCommand(*commands->add_subcommand(
                      "set-modes", "Give each copied file the widest mode that its source allows"),
                  true, exit_code);
  AddModesCommand(
      *commands->add_subcommand("check-modes", "Name each copied file that has another mode"),
      false, exit_code);
}

}  // namespace openefs::cli
