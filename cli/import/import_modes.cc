// `openefs import set-modes` and `check-modes`. A tree is copied with modes that admit only the
// owners. These commands then give each file the mode and the ACLs of its source, and check that.
#include <fcntl.h>
#include <sys/stat.h>

#include <CLI/CLI.hpp>
#include <atomic>
#include <cerrno>
#include <memory>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "cli/acl/acl_files.h"
#include "cli/acl/tree_walk.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "common/acl/file_acls.h"
#include "common/acl/text.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/health/status/phrases.h"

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

// As far as NFSv4 shows them.
acl::Acls EffectiveAcls(const acl::Acls& acls) {
  return {acl::Effective(acls.access), acl::Effective(acls.defaults)};
}

// Any thread.
class ImportedModes {
 public:
  explicit ImportedModes(const ImportOptions& options) : options_(options) {}

  absl::Status Run() {
    const TreeVisitor visitor = {
        .visit = [this](const TreeEntry& entry) { faults_.Note(entry.path, Visit(entry)); },
        .visit_roots = [this](const TreeEntry& entry) { return VisitRoots(entry); },
        .fail = std::bind_front(&FileFaults::Note, &faults_)};
    OPENEFS_RETURN_IF_ERROR(WalkTree(options_.source, options_.copy, visitor));
    if (!options_.sets) return faults_.Sum("did not pass the check");
    SafePrintf("%s, of which %d have an ACL and %d were narrowed\n",
               control::Counted(files_, "file"), with_acls_.load(), narrowed_.load());
    return faults_.Sum(
        "did not get the source's permissions; remove the cause, and repeat the copy and this "
        "command");
  }

 private:
  absl::Status VisitRoots(const TreeEntry& roots) {
    OPENEFS_ASSIGN_OR_RETURN(const HeldFile top, HoldFile(AT_FDCWD, roots.source));
    const struct stat& source = top.info;
    struct stat copy = {};
    if (::stat(roots.copy.c_str(), &copy) != 0) return absl::ErrnoToStatus(errno, options_.copy);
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
    if (const absl::Status shown = ReadSource(top).status(); !shown.ok()) {
      return {shown.code(), absl::StrCat(options_.source, ": ", shown.message())};
    }
    faults_.Note(roots.path, Visit(roots));
    return absl::OkStatus();
  }

  absl::StatusOr<acl::Translation> ReadSource(const HeldFile& source) {
    absl::StatusOr<acl::Translation> read = acls_.Read(source.fd());
    if (!absl::IsUnimplemented(read.status())) return read;
    if (options_.assume_no_acls) return acl::Translation{{acl::AclOfMode(source.info.st_mode)}};
    return absl::FailedPreconditionError(
        "its file system shows no ACLs, so its modes may allow more than it does. Mount it so that "
        "it shows them; if it has none, as EFS, add --assume-no-acls");
  }

  absl::Status Visit(const TreeEntry& entry) {
    const absl::StatusOr<HeldFile> source = HoldFile(AT_FDCWD, entry.source);
    if (!source.ok()) return In("the source", source.status());
    if (source->IsLink()) return absl::OkStatus();
    ++files_;
    OPENEFS_ASSIGN_OR_RETURN(const acl::Translation wanted, ReadSource(*source));
    const absl::StatusOr<HeldFile> copy = HoldFile(AT_FDCWD, entry.copy);
    if (!copy.ok()) return In("the copy", copy.status());
    if (const char* const difference = DifferenceOf(source->info, copy->info)) {
      return absl::FailedPreconditionError(absl::StrCat("the copy has another ", difference));
    }
    const uint32_t special_bits = source->info.st_mode & acl::kSpecialBits;
    const absl::Status status = options_.sets ? Set(*copy, wanted.acls, special_bits)
                                              : Check(*copy, wanted.acls, special_bits);
    if (!status.ok() || !options_.sets) return WithAclAdvice(In("the copy", status));
    with_acls_ += wanted.acls.IsExtended() ? 1 : 0;
    if (wanted.loss == nullptr) return status;
    ++narrowed_;
    SafePrintf("%s: narrowed, because %s\n", entry.path, wanted.loss);
    return status;
  }

  // Writing the lists also removes what the copy has inherited from its directory.
  absl::Status Set(const HeldFile& copy, const acl::Acls& wanted, uint32_t special_bits) {
    const absl::Status written = acls_.Write(copy.fd(), wanted);
    if (written.ok()) return SetFileMode(copy, special_bits | acl::ModeOf(wanted.access));
    if (!absl::IsUnimplemented(written)) return written;
    const uint32_t narrowed = acl::NarrowedMode(wanted.access, copy.info.st_uid, copy.info.st_gid);
    OPENEFS_RETURN_IF_ERROR(SetFileMode(copy, special_bits | narrowed));
    return wanted.IsExtended() ? written : absl::OkStatus();
  }

  absl::Status Check(const HeldFile& copy, const acl::Acls& wanted, uint32_t special_bits) {
    const absl::StatusOr<acl::Translation> found = acls_.Read(copy.fd());
    if (!found.ok() && (wanted.IsExtended() || !absl::IsUnimplemented(found.status())))
      return found.status();
    const uint32_t mode = copy.info.st_mode & ALLPERMS;
    if (const uint32_t right = special_bits | acl::ModeOf(wanted.access); mode != right) {
      return absl::FailedPreconditionError(
          absl::StrFormat("its mode is %04o, and should be %04o", mode, right));
    }
    if (!found.ok() || EffectiveAcls(found->acls) == EffectiveAcls(wanted)) return absl::OkStatus();
    return absl::FailedPreconditionError(absl::StrCat("its ACL is ", acl::ShortText(found->acls),
                                                      ", and should be ", acl::ShortText(wanted)));
  }

  static absl::Status In(const char* tree, const absl::Status& status) {
    return {status.code(), absl::StrCat("in ", tree, ": ", status.message())};
  }

  const ImportOptions& options_;
  acl::FileAcls acls_;
  FileFaults faults_;
  std::atomic<uint64_t> files_ = 0;
  std::atomic<uint64_t> with_acls_ = 0;
  std::atomic<uint64_t> narrowed_ = 0;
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
                      "set-modes", "Give each copied file the mode and ACLs of its source"),
                  true, exit_code);
  AddModesCommand(*commands->add_subcommand("check-modes",
                                            "Name each copied file that has another mode or ACL"),
                  false, exit_code);
}

}  // namespace openefs::cli
