// Dependencies between folders run one way only, as the table of docs/architecture.md says.
#include <catch2/catch.hpp>
#include <map>
#include <regex>
#include <set>
#include <string>
#include <vector>

#include "tests/repo/source_tree.h"

namespace openefs::repo {
namespace {

// Folder -> path prefixes it may include, besides its own. Those not named may include all.
const std::map<std::string, std::vector<std::string>> kMayInclude = {
    {"proto", {}},
    {"common", {"proto/"}},
    {"replication", {"common/", "proto/"}},
    {"metadata", {"replication/", "common/", "proto/"}},
    {"datastore", {"common/", "proto/"}},
    {"server",
     {"metadata/client/", "metadata/contract/", "datastore/client/", "common/", "proto/"}},
    {"control",
     {"metadata/client/", "metadata/contract/", "datastore/client/", "datastore/codes/code_table.h",
      "common/", "proto/"}},
    {"csi", {"server/relay/", "control/http/", "control/quotas/quota_text.h", "common/", "proto/"}},
};

// Nobody includes these but what is in them; but the program and the tests use the load generator.
const std::set<std::string> kLeaves = {"cli", "bench"};
constexpr const char* kGenerator = "bench/generator/";

std::vector<std::string> IncludesOf(const SourceFile& file) {
  static const std::regex kInclude(R"re(^\s*#\s*include\s+"([^"]+)")re");
  std::vector<std::string> includes;
  for (const std::string_view line : Lines(file.text)) {
    std::cmatch match;
    if (std::regex_search(line.begin(), line.end(), match, kInclude)) includes.push_back(match[1]);
  }
  return includes;
}

std::string FolderOf(const std::string& path) { return path.substr(0, path.find('/')); }

bool MayInclude(const SourceFile& file, const std::string& include) {
  const std::string target = FolderOf(include);
  const std::vector<std::string> folders = SourceFolders();
  const bool ours = std::find(folders.begin(), folders.end(), target) != folders.end();
  if (!ours || target == file.folder) return true;
  if (include.starts_with(kGenerator)) return file.folder == "cli" || file.folder == "tests";
  if (kLeaves.contains(target)) return false;
  if (target == "tests") return file.folder == "bench";
  const auto allowed = kMayInclude.find(file.folder);
  if (allowed == kMayInclude.end()) return true;
  return std::any_of(allowed->second.begin(), allowed->second.end(),
                     [&](const std::string& prefix) { return include.starts_with(prefix); });
}

// The first `depth` directories of a path.
std::string DirectoryOf(const std::string& path, int depth) {
  size_t end = 0;
  for (; depth > 0 && path.find('/', end + 1) != std::string::npos; --depth) {
    end = path.find('/', end + 1);
  }
  return path.substr(0, end);
}

// One include for each dependency between directories that is part of a cycle. Directories below
// `depth` count as part of their parents.
std::vector<std::string> IncludesInCycles(const std::vector<SourceFile>& files, int depth) {
  std::map<std::pair<std::string, std::string>, std::string> examples;
  std::map<std::string, std::set<std::string>> reaches;
  for (const SourceFile& file : files) {
    for (const std::string& include : IncludesOf(file)) {
      const std::string from = DirectoryOf(file.path, depth);
      const std::string to = DirectoryOf(include, depth);
      if (from == to) continue;
      examples.try_emplace({from, to}, file.path + " includes " + include);
      reaches[from].insert(to);
    }
  }
  for (const auto& [via, beyond] : reaches) {  // Warshall's transitive closure
    for (auto& [from, reached] : reaches) {
      if (from != via && reached.contains(via)) reached.insert(beyond.begin(), beyond.end());
    }
  }
  std::vector<std::string> found;
  for (const auto& [edge, example] : examples) {
    if (reaches[edge.second].contains(edge.first)) found.push_back(example);
  }
  return found;
}

}  // namespace

TEST_CASE("sub-folders depend one way") {
  const std::set<std::string> layered = {"cli",       "control",  "csi",
                                         "datastore", "metadata", "replication"};
  std::vector<SourceFile> files = Sources();
  std::erase_if(files, [&](const SourceFile& file) { return !layered.contains(file.folder); });
  REQUIRE_FALSE(files.empty());
  for (const int depth : {2, 3, 4}) {
    for (const std::string& include : IncludesInCycles(files, depth)) {
      FAIL_CHECK("part of a cycle: " << include);
    }
  }
}

TEST_CASE("a cycle through three sub-folders is found") {
  const auto file = [](const std::string& path, const std::string& include) {
    return SourceFile{
        .path = path, .folder = "a", .text = "#include \"" + include + "\"\n", .code = ""};
  };
  std::vector<SourceFile> files = {file("a/x/1.h", "a/y/1.h"), file("a/y/2.h", "a/z/1.h"),
                                   file("a/main.cc", "a/x/1.h")};
  CHECK(IncludesInCycles(files, 2).empty());
  files.push_back(file("a/z/deep/2.h", "a/x/2.h"));
  CHECK(IncludesInCycles(files, 2).size() == 3);
  CHECK(IncludesInCycles(files, 3).empty());
}

TEST_CASE("folders include only what the architecture allows") {
  for (const SourceFile& file : Sources()) {
    for (const std::string& include : IncludesOf(file)) {
      if (!MayInclude(file, include)) FAIL_CHECK(file.path << " must not include " << include);
    }
  }
}

TEST_CASE("what the metadata's operations share lies below them") {
  for (const SourceFile& file : Sources()) {
    const bool below = file.path.starts_with("metadata/state/") ||
                       file.path.starts_with("metadata/schema/") ||
                       file.path.starts_with("metadata/kv/");
    for (const std::string& include : IncludesOf(file)) {
      if (below && include.starts_with("metadata/ops/")) {
        FAIL_CHECK(file.path << " must not include " << include);
      }
    }
  }
}

TEST_CASE("the table of dependencies tells right from wrong") {
  const SourceFile server{.path = "server/a.cc", .folder = "server", .text = "", .code = ""};
  CHECK(MayInclude(server, "server/b.h"));
  CHECK(MayInclude(server, "metadata/client/metadata_client.h"));
  CHECK(MayInclude(server, "absl/status/status.h"));
  CHECK_FALSE(MayInclude(server, "metadata/kv/kv.h"));
  CHECK_FALSE(MayInclude(server, "replication/node/interface/replica_node.h"));
  CHECK_FALSE(MayInclude(server, "control/provisioning/bootstrap.h"));
  CHECK_FALSE(MayInclude(server, "tests/common/temp_dir.h"));
  CHECK_FALSE(MayInclude(server, "bench/generator/runner.h"));
  const SourceFile command{.path = "cli/a.cc", .folder = "cli", .text = "", .code = ""};
  CHECK(MayInclude(command, "bench/generator/runner.h"));
  CHECK_FALSE(MayInclude(command, "bench/other.h"));
}

}  // namespace openefs::repo
