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
#include "common/random.h"

namespace openefs::cli {
namespace {

namespace json = boost::json;

struct NewAccessPointOptions : EfsOptions {
  std::string file_system;
  std::string name;
  std::string path = "/";
  std::vector<uint32_t> user;   // uid, gid and further gids
  std::vector<uint32_t> owner;  // uid and gid of the directory
  std::string permissions = "0755";
};

json::object Request(const std::string& id, const NewAccessPointOptions& options) {
  json::object root = {{"Path", options.path}};
  if (!options.owner.empty()) {
    root["CreationInfo"] = {{"OwnerUid", options.owner[0]},
                            {"OwnerGid", options.owner[1]},
                            {"Permissions", options.permissions}};
  }
  json::object request = {{"ClientToken", absl::BytesToHexString(SystemRandom::Get()->Bytes(16))},
                          {"FileSystemId", id},
                          {"RootDirectory", root}};
  if (!options.user.empty()) {
    const json::array more(options.user.begin() + 2, options.user.end());
    request["PosixUser"] = {
        {"Uid", options.user[0]}, {"Gid", options.user[1]}, {"SecondaryGids", more}};
  }
  if (!options.name.empty()) request["Tags"] = {{{"Key", "Name"}, {"Value", options.name}}};
  return request;
}

absl::Status Create(EfsCalls& calls, const NewAccessPointOptions& options) {
  const auto id = calls.FindFileSystem(options.file_system);
  if (!id.ok()) return id.status();
  const auto made = calls.Call("CreateAccessPoint", Request(*id, options));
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
  create->add_option("--user", options->user, "UID,GID[,GID...] enforced for all requests")
      ->delimiter(',')
      ->check(NotEmpty)
      ->expected(2, 18);
  create
      ->add_option("--owner", options->owner,
                   "UID,GID that owns the root directory if the first mount has to create it")
      ->delimiter(',')
      ->check(NotEmpty)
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
