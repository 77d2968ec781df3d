// `openefs acl get`: prints the ACLs of files as getfacl does.
#include <CLI/CLI.hpp>
#include <cerrno>
#include <cstdio>
#include <memory>

#include "absl/strings/str_cat.h"
#include "cli/acl/acl_dump.h"
#include "cli/acl/acl_files.h"
#include "cli/input/command.h"
#include "cli/output/notice.h"
#include "cli/output/report.h"
#include "common/acl/file_acls.h"
#include "common/assign_or_return.h"

namespace openefs::cli {
namespace {

struct AclGetOptions {
  AclTargets targets = {.in_order = true};
  bool numeric = false;
};

// As getfacl does, so that a restore in another tree does not change this one.
std::string WithoutLeadingSlashes(const std::string& path) {
  const size_t first = path.find_first_not_of('/');
  return first == path.npos ? "." : path.substr(first);
}

absl::Status PrintAcls(const AclGetOptions& options) {
  acl::FileAcls acls;
  AclNames names(options.numeric);
  FileFaults faults;
  const auto print = [&](const std::string& path, const HeldFile& file) {
    OPENEFS_ASSIGN_OR_RETURN(acl::Translation read, acls.Read(file.fd()));
    if (read.loss != nullptr) PrintNotice(absl::StrCat(path, ": narrowed, because ", read.loss));
    const std::string text =
        DumpText({WithoutLeadingSlashes(path), file.info.st_uid, file.info.st_gid,
                  file.info.st_mode & acl::kSpecialBits, std::move(read.acls)},
                 names);
    std::fputs(text.c_str(), stdout);
    return absl::OkStatus();
  };
  VisitTargets(options.targets, print, &faults);
  if (std::fflush(stdout) != 0 || std::ferror(stdout) != 0)
    return absl::ErrnoToStatus(errno, "cannot write the output");
  return faults.Sum("could not be read");
}

}  // namespace

void AddAclGetCommand(CLI::App& acl, int* exit_code) {
  auto options = std::make_shared<AclGetOptions>();
  CLI::App* get = acl.add_subcommand("get", "Print the ACLs of files, as getfacl does");
  get->add_option("path", options->targets.paths, "Files or directories")->required();
  get->add_flag("-R,--recursive", options->targets.recursive, "Also all that lies below");
  get->add_flag("-n,--numeric", options->numeric, "Print ids instead of this host's names");
  get->callback([options, exit_code] {
    const absl::Status status = PrintAcls(*options);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
