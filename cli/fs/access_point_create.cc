// `openefs access-point create`: a way into a file system with a directory and an identity of its
// own.
#include <CLI/CLI.hpp>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <vector>

#include "absl/strings/escaping.h"
#include "cli/input/command.h"
#include "cli/input/efs_command.h"
#include "cli/input/not_empty.h"
#include "cli/user_groups/owners.h"
#include "common/assign_or_return.h"
#include "common/random.h"

namespace openefs::cli {
namespace {

namespace json = boost::json;

struct NewAccessPointOptions : EfsOptions {
  std::string file_system;
  std::string name;
  std::string path = "/";
  std::vector<std::string> user;   // uid, gid and further gids
  std::vector<std::string> owner;  // uid and gid of the directory
  std::string permissions = "0755";
};

// A list that is too short takes the next option for its rest.
std::string NamesAnOwner(const std::string& value) {
  return value.starts_with('-') ? "give a user and a group, as in 1001,1001" : NotEmpty(value);
}

// A user, and then groups.
absl::StatusOr<json::array> FindOwnerIds(EfsCalls& calls, const std::vector<std::string>& owners) {
  json::array ids;
  for (const std::string& owner : owners) {
    const OwnerKind kind = ids.empty() ? OwnerKind::kUser : OwnerKind::kGroup;
    OPENEFS_ASSIGN_OR_RETURN(ids.emplace_back(nullptr), FindOwnerId(calls, kind, owner));
  }
  return ids;
}

absl::StatusOr<json::object> Request(EfsCalls& calls, const std::string& id,
                                     const NewAccessPointOptions& options) {
  OPENEFS_ASSIGN_OR_RETURN(const json::array owner, FindOwnerIds(calls, options.owner));
  OPENEFS_ASSIGN_OR_RETURN(const json::array user, FindOwnerIds(calls, options.user));
  json::object root = {{"Path", options.path}};
  if (!owner.empty()) {
    root["CreationInfo"] = {
        {"OwnerUid", owner[0]}, {"OwnerGid", owner[1]}, {"Permissions", options.permissions}};
  }
  json::object request = {{"ClientToken", absl::BytesToHexString(SystemRandom::Get()->Bytes(16))},
                          {"FileSystemId", id},
                          {"RootDirectory", root}};
  if (!user.empty()) {
    const json::array more(user.begin() + 2, user.end());
    request["PosixUser"] = {{"Uid", user[0]}, {"Gid", user[1]}, {"SecondaryGids", more}};
  }
  if (!options.name.empty()) request["Tags"] = {{{"Key", "Name"}, {"Value", options.name}}};
  return request;
}

absl::Status Create(EfsCalls& calls, const NewAccessPointOptions& options) {
  const auto id = calls.FindFileSystem(options.file_system);
  if (!id.ok()) return id.status();
  OPENEFS_ASSIGN_OR_RETURN(const json::object request, Request(calls, *id, options));
  const auto made = calls.Call("CreateAccessPoint", request);
  if (!made.ok()) return made.status();
  if (options.json) {
    PrintJson(*made);
  } else {
    std::printf("%s\n", TextOf(*made, "AccessPointId").c_str());
  }
  return absl::OkStatus();
}

}  // namespace

void AddAccessPointCreateCommand(CLI::App& access_point, int* exit_code) {
  auto options = std::make_shared<NewAccessPointOptions>();
  CLI::App* create = access_point.add_subcommand(
      "create", "Create an access point with its own root directory and POSIX identity");
  create->add_option("file-system", options->file_system, "Id or name")->required();
  create->add_option("--name", options->name, "Display name");
  create->add_option("--path", options->path, "The directory that clients see as /")
      ->capture_default_str();
  create->add_option("--user", options->user, "USER,GROUP[,GROUP...] enforced for all requests")
      ->delimiter(',')
      ->check(NamesAnOwner)
      ->expected(2, 18);
  create
      ->add_option("--owner", options->owner,
                   "USER,GROUP that owns the root directory if the first mount has to create it")
      ->delimiter(',')
      ->check(NamesAnOwner)
      ->expected(2);
  create
      ->add_option("--permissions", options->permissions,
                   "With --owner: mode of the root directory, in octal")
      ->capture_default_str();
  AddEfsOptions(*create, options.get());
  create->callback([options, exit_code] {
    *exit_code = RunEfsCommand(*options, [&](EfsCalls& calls) { return Create(calls, *options); });
  });
}

}  // namespace openefs::cli
