// Dependencies between folders run one way only, as the table of docs/architecture.md says.
#include <algorithm>
#include <catch2/catch.hpp>
#include <map>
#include <optional>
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
     {"metadata/client/", "metadata/contract/", "metadata/secrets/", "datastore/client/", "common/",
      "proto/"}},
    {"control",
     {"metadata/client/", "metadata/contract/", "metadata/secrets/", "datastore/client/",
      "datastore/codes/code_table.h", "common/", "proto/"}},
    {"csi",
     {"server/relay/", "control/web/http/", "control/file_systems/quotas/quota_text.h", "common/",
      "proto/"}},
};

// The areas of a folder, lowest first. Each includes only those before it.
const std::map<std::string, std::vector<std::string>> kAreas = {
    {"control", {"web", "core", "cluster", "file_systems", "backup", "health", "api", "role"}},
    {"host", {"connection", "setup", "stores", "membership", "recovery", "roles", "kubernetes"}},
};

// All of metadata/ that other roles may depend on.
const std::vector<std::string> kMetadataClient = {"metadata/client/", "metadata/contract/",
                                                  "metadata/secrets/", "metadata/rules.h"};
const std::vector<std::string> kFrontEnds = {"server/", "control/", "csi/"};

// Nobody includes these but what is in them; but the program and the tests use the load generator.
const std::set<std::string> kLeaves = {"cli", "bench"};
constexpr const char* kGenerator = "bench/generator/";

std::vector<std::string> IncludesOf(const SourceFile& file) {
  static const std::regex kInclude(R"re(^\s*#\s*include\s+"([^"]+)")re");
  std::vector<std::string> includes;
  for (const std::string_view line : Lines(file.text)) {
    if (line.find('#') == std::string_view::npos) continue;
    std::cmatch match;
    if (std::regex_search(line.begin(), line.end(), match, kInclude)) includes.push_back(match[1]);
  }
  return includes;
}

std::string FolderOf(const std::string& path) { return path.substr(0, path.find('/')); }

bool StartsWithAny(const std::string& path, const std::vector<std::string>& prefixes) {
  return std::ranges::any_of(prefixes,
                             [&](const std::string& prefix) { return path.starts_with(prefix); });
}

// The position of the area of `path` in its folder's list. None: it lies in no area.
std::optional<std::ptrdiff_t> LevelOf(const std::string& path) {
  const std::string folder = FolderOf(path);
  const std::vector<std::string>& areas = kAreas.at(folder);
  const auto area = std::ranges::find(areas, FolderOf(path.substr(folder.size() + 1)));
  return area == areas.end() ? std::nullopt : std::optional(area - areas.begin());
}

bool MayInclude(const SourceFile& file, const std::string& include) {
  const std::string target = FolderOf(include);
  const std::vector<std::string> folders = SourceFolders();
  const bool ours = std::find(folders.begin(), folders.end(), target) != folders.end();
  if (target == file.folder && kAreas.contains(target))
    return LevelOf(include) <= LevelOf(file.path);
  if (!ours || target == file.folder) return true;
  if (include.starts_with(kGenerator)) return file.folder == "cli" || file.folder == "tests";
  if (kLeaves.contains(target)) return false;
  if (target == "tests") return file.folder == "bench";
  const auto allowed = kMayInclude.find(file.folder);
  return allowed == kMayInclude.end() || StartsWithAny(include, allowed->second);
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

// Path -> what the file includes itself.
using IncludeGraph = std::map<std::string, std::vector<std::string>>;

IncludeGraph GraphOf(const std::vector<SourceFile>& files) {
  IncludeGraph graph;
  for (const SourceFile& file : files) graph[file.path] = IncludesOf(file);
  return graph;
}

// Each header that the compiler reads for `path` -> a file that includes it.
std::map<std::string, std::string> HeadersOf(const IncludeGraph& graph, const std::string& path) {
  std::map<std::string, std::string> headers;
  for (std::vector<std::string> pending = {path}; !pending.empty();) {
    const auto file = graph.find(pending.back());
    pending.pop_back();
    if (file == graph.end()) continue;
    for (const std::string& include : file->second) {
      if (headers.try_emplace(include, file->first).second) pending.push_back(include);
    }
  }
  return headers;
}

bool IsOfStateMachine(const std::string& path) {
  return StartsWithAny(path, {"metadata/", "replication/"}) &&
         !StartsWithAny(path, kMetadataClient);
}

// The includes by which front-ends or the metadata's client get to the state machine.
std::set<std::string> IncludesOfStateMachine(const IncludeGraph& graph) {
  std::set<std::string> found;
  for (const auto& [path, includes] : graph) {
    if (!StartsWithAny(path, kFrontEnds) && !StartsWithAny(path, kMetadataClient)) continue;
    for (const auto& [header, includer] : HeadersOf(graph, path)) {
      if (IsOfStateMachine(header) && !IsOfStateMachine(includer))
        found.insert(includer + " includes " + header);
    }
  }
  return found;
}

}  // namespace

TEST_CASE("folders depend one way, at every depth") {
  // Nothing includes a file of test cases, so it may use the fixtures of any folder.
  std::vector<SourceFile> files = Sources();
  std::erase_if(files, [](const SourceFile& file) { return file.path.ends_with("_test.cc"); });
  REQUIRE_FALSE(files.empty());
  std::ptrdiff_t deepest = 0;
  for (const SourceFile& file : files)
    deepest = std::max(deepest, std::ranges::count(file.path, '/'));
  for (int depth = 1; depth <= deepest; ++depth) {
    for (const std::string& include : IncludesInCycles(files, depth)) {
      FAIL_CHECK("part of a cycle: " << include);
    }
  }
}

TEST_CASE("no header leads back to itself") {
  const IncludeGraph graph = GraphOf(Sources());
  for (const auto& [path, includes] : graph) {
    if (HeadersOf(graph, path).contains(path)) FAIL_CHECK("part of a cycle: " << path);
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

TEST_CASE("front-ends do not depend on the state machine") {
  for (const std::string& include : IncludesOfStateMachine(GraphOf(Sources()))) {
    FAIL_CHECK("leads to the state machine: " << include);
  }
}

TEST_CASE("a dependency on the state machine through other headers is found") {
  IncludeGraph graph = {{"csi/a.cc", {"common/b.h", "metadata/client/c.h"}},
                        {"common/b.h", {}},
                        {"metadata/client/c.h", {"metadata/rules.h"}},
                        {"metadata/state/d.h", {"metadata/kv/kv.h", "metadata/client/c.h"}},
                        {"cli/e.cc", {"metadata/state/d.h"}}};
  CHECK(IncludesOfStateMachine(graph).empty());
  graph["common/b.h"] = {"metadata/state/d.h"};
  graph["metadata/contract/f.cc"] = {"metadata/schema/keys.h"};
  CHECK(IncludesOfStateMachine(graph) ==
        std::set<std::string>{"common/b.h includes metadata/state/d.h",
                              "metadata/contract/f.cc includes metadata/schema/keys.h"});
}

TEST_CASE("folders include only what the architecture allows") {
  for (const SourceFile& file : Sources()) {
    for (const std::string& include : IncludesOf(file)) {
      if (!MayInclude(file, include)) FAIL_CHECK(file.path << " must not include " << include);
    }
  }
}

TEST_CASE("control/ and host/ consist of their areas, and so do their tests") {
  for (const SourceFile& file : Sources()) {
    const bool is_test = file.folder == "tests";
    const std::string path = is_test ? file.path.substr(file.folder.size() + 1) : file.path;
    if (!kAreas.contains(FolderOf(path)) || LevelOf(path).has_value()) continue;
    if (is_test && path.starts_with(FolderOf(path) + "/support/")) continue;
    FAIL_CHECK(file.path << " lies in no area");
  }
}

TEST_CASE("the libraries parse no command line") {
  for (const SourceFile& file : Sources()) {
    if (file.folder != "cli" && file.code.find("CLI::") != std::string::npos)
      FAIL_CHECK(file.path << " uses CLI11");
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
  CHECK_FALSE(MayInclude(server, "control/file_systems/provisioning/bootstrap.h"));
  CHECK_FALSE(MayInclude(server, "tests/common/temp_dir.h"));
  CHECK_FALSE(MayInclude(server, "bench/generator/runner.h"));
  const SourceFile job{.path = "control/backup/a.cc", .folder = "control", .text = "", .code = ""};
  CHECK(MayInclude(job, "control/core/records/draft.h"));
  CHECK_FALSE(MayInclude(job, "control/api/dispatcher.h"));
  CHECK_FALSE(MayInclude(job, "host/setup/units.h"));
  const SourceFile host{.path = "host/setup/a.cc", .folder = "host", .text = "", .code = ""};
  CHECK(MayInclude(host, "control/api/dispatcher.h"));
  CHECK_FALSE(MayInclude(host, "host/roles/shutdown.h"));
  CHECK_FALSE(MayInclude(host, "cli/output/report.h"));
  const SourceFile command{.path = "cli/a.cc", .folder = "cli", .text = "", .code = ""};
  CHECK(MayInclude(command, "bench/generator/runner.h"));
  CHECK_FALSE(MayInclude(command, "bench/other.h"));
}

}  // namespace openefs::repo
