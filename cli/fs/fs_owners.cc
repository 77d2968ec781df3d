// `openefs fs owners`: who uses the space of a file system or a directory tree.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cmath>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "cli/fs/meter_text.h"
#include "cli/input/command.h"
#include "cli/input/efs_command.h"
#include "cli/input/not_empty.h"
#include "cli/output/progress_meter.h"
#include "cli/output/safe_printf.h"
#include "cli/output/table.h"
#include "cli/user_groups/owners.h"
#include "common/assign_or_return.h"

namespace openefs::cli {
namespace {

struct FsOwnersOptions : EfsOptions {
  std::string file_system;
  std::string path = "/";
};

// The items of DescribeOwnerUsage for one kind of owner, added up over its steps.
class OwnerSums {
 public:
  explicit OwnerSums(const char* id_member) : id_member_(id_member) {}

  void Add(const boost::json::value& items) {
    for (const boost::json::value& item : items.as_array()) {
      Sum& sum = sums_[item.at(id_member_).to_number<uint32_t>()];
      sum.item = item.as_object();
      sum.bytes += item.at("Bytes").to_number<double>();
      sum.files += item.at("Files").to_number<double>();
      files_ += item.at("Files").to_number<double>();
    }
  }

  uint64_t files() const { return static_cast<uint64_t>(files_); }

  boost::json::array LargestFirst() const {
    boost::json::array items;
    for (const auto& [id, sum] : sums_) {
      boost::json::object item = sum.item;
      item["Bytes"] = static_cast<int64_t>(std::round(sum.bytes));
      item["Files"] = static_cast<int64_t>(std::round(sum.files));
      if (const std::string name = OwnerNameOf(item); !name.empty()) item["OwnerName"] = name;
      items.push_back(std::move(item));
    }
    std::ranges::stable_sort(items, std::greater(),
                             [](const auto& item) { return item.at("Bytes").as_int64(); });
    return items;
  }

 private:
  struct Sum {
    boost::json::object item;
    double bytes = 0;
    double files = 0;
  };

  const char* const id_member_;
  std::map<uint32_t, Sum> sums_;
  double files_ = 0;
};

void PrintOwners(const char* heading, const boost::json::array& items) {
  Table table({heading, "USED", "FILES"});
  for (const boost::json::value& item : items)
    table.Add({OwnerTextOf(item), BytesOf(item, "Bytes"), TextOf(item, "Files")});
  table.Print();
}

absl::Status RunFsOwners(EfsCalls& calls, const FsOwnersOptions& options) {
  OPENEFS_ASSIGN_OR_RETURN(const std::string id, calls.FindFileSystem(options.file_system));
  boost::json::object request = {{"FileSystemId", id}, {"Directory", options.path}};
  OwnerSums users("Uid");
  OwnerSums groups("Gid");
  std::optional<ProgressMeter> meter;
  while (true) {
    OPENEFS_ASSIGN_OR_RETURN(const auto step, calls.Call("DescribeOwnerUsage", request));
    users.Add(step.at("Users"));
    groups.Add(step.at("Groups"));
    if (!step.contains("Position")) break;
    request["Position"] = step.at("Position");
    if (const boost::json::value* all = step.if_contains("FilesInFileSystem"))
      meter.emplace("counting", all->to_number<uint64_t>(), 0);
    if (meter.has_value()) meter->Set(users.files(), 0);
  }
  meter.reset();
  if (options.json) {
    PrintJson({{"FileSystemId", id},
               {"Path", options.path},
               {"Users", users.LargestFirst()},
               {"Groups", groups.LargestFirst()}});
    return absl::OkStatus();
  }
  PrintOwners("USER", users.LargestFirst());
  SafePrintf("\n");
  PrintOwners("GROUP", groups.LargestFirst());
  return absl::OkStatus();
}

}  // namespace

void AddFsOwnersCommand(CLI::App& fs, int* exit_code) {
  auto options = std::make_shared<FsOwnersOptions>();
  CLI::App* command =
      fs.add_subcommand("owners", "Count the bytes and files of each user and group");
  command->add_option("file-system", options->file_system, "Id or name")->required();
  command->add_option("path", options->path, "Root of the directory tree")
      ->check(NotEmpty)
      ->capture_default_str();
  AddEfsOptions(*command, options.get());
  AddAccountOption(*command, options.get());
  command->callback([options, exit_code] {
    *exit_code =
        RunEfsCommand(*options, [&](EfsCalls& calls) { return RunFsOwners(calls, *options); });
  });
}

}  // namespace openefs::cli
