#include "tests/sim/checkers/history.h"

#include "absl/strings/str_cat.h"

namespace openefs::sim {
namespace {

constexpr const char* kKindNames[] = {"create",   "mkdir",   "open",   "remove",
                                      "rename",   "link",    "chmod",  "write",
                                      "lock",     "unlock",  "close",  "chmod of directory",
                                      "snapshot", "restore", "lookup", "readdir",
                                      "read",     "getattr", "access"};
constexpr const char* kUserNames[] = {"", " as member", " as stranger"};

}  // namespace

std::string ToString(const Operation& operation) {
  const Op& op = operation.op;
  const Outcome& outcome = operation.outcome;
  std::string text = absl::StrCat("[", operation.asked, ", ", operation.answered, "] ",
                                  kKindNames[static_cast<size_t>(op.kind)], " ", op.dir, "/",
                                  op.name, " to ", op.to_dir, "/", op.to_name, " owner ", op.owner);
  absl::StrAppend(&text, " value ", op.value, " handle ", op.inode,
                  op.exclusive ? " exclusive" : "", op.denies ? " denies" : "",
                  op.denies_reads ? " denies reads" : "", op.only_reads ? " only reads" : "",
                  kUserNames[static_cast<size_t>(op.user)], ": ", pb::FsError_Name(outcome.error),
                  " inode ", outcome.inode, outcome.created ? " created" : "", " nlink ",
                  outcome.nlink, " mode ", outcome.mode, " value ", outcome.value);
  for (const auto& [name, inode] : outcome.names) absl::StrAppend(&text, " ", name, "=", inode);
  for (const uint32_t mode : outcome.modes) absl::StrAppend(&text, " mode ", mode);
  return text;
}

}  // namespace openefs::sim
