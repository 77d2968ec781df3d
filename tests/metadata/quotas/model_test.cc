// Random operations under quotas that come and go. The model has no labels and no accounts: it sums
// the tree whenever it needs a usage.
#include <random>

#include "tests/metadata/ops/walk.h"
#include "tests/metadata/quotas/quota_shell.h"
#include "tests/metadata/store/aged_engine.h"

namespace openefs::metadata {
namespace {

class QuotaWalk {
 public:
  QuotaWalk(QuotaShell& fs, uint32_t seed) : fs_(fs), random_(seed) {
    REQUIRE(fs_.shell.Chmod("", 0777) == pb::FS_OK);
    facts_[model_.root()] = {kRootInode, 0, 0};
    Survey();
  }

  void Step() {
    const uint64_t choice = random_() % 10;
    const std::string path = AnyPath(choice < 4 ? pb::DIRECTORY : pb::FILE_TYPE_NONE);
    INFO("choice " << choice << " at " << path);
    if (choice < 4) {
      Make(NameIn(path), choice < 2 ? pb::DIRECTORY : pb::REGULAR);
    } else if (choice < 6) {
      Write(AnyPath(pb::REGULAR));
    } else if (choice == 6 || path.empty()) {
      Facts& facts = facts_[files_.at(path).node];
      facts.uid = random_() % 3;
      REQUIRE(fs_.shell.Chown(path, facts.uid, -1) == pb::FS_OK);
    } else if (choice == 7) {
      REQUIRE(fs_.shell.Remove(path) == model_.Remove(path));
    } else {
      Rename(path, AnyPath(pb::DIRECTORY));
    }
    Survey();
  }

  // Puts or deletes one quota. Files move meanwhile, and with them the work that is left.
  void ChangeQuota() {
    const std::string path = AnyPath(pb::DIRECTORY);
    const auto& keys = files_.at(path).quotas;
    const Key key = !path.empty() && random_() % 2 == 0
                        ? Key(pb::QuotaId::DIRECTORY, facts_[files_.at(path).node].inode)
                        : keys[random_() % keys.size()];
    const pb::QuotaId id = MakeQuotaId(key.first, key.second);
    if (limits_.erase(key) > 0) {
      REQUIRE(fs_.admin.Delete(id).ok());
    } else {
      Survey();
      const auto more = static_cast<int64_t>(1 + random_() % 8);
      limits_[key] = random_() % 2 == 0 ? MakeAmount(used_[key].bytes() + 3 * more * kQuotaBlock, 0)
                                        : MakeAmount(0, used_[key].files() + more);
      REQUIRE(fs_.admin.Put(id, limits_[key]).ok());
    }
    is_settled_ = false;
    for (int step = 0; step < 12; ++step) {
      if (step % 4 == 0) REQUIRE(fs_.admin.Advance(id).ok());
      if (const std::string from = AnyPath(pb::FILE_TYPE_NONE); !from.empty())
        Rename(from, AnyPath(pb::DIRECTORY));
      Survey();
    }
  }

  void Compare() {
    fs_.Settle();
    is_settled_ = true;
    std::erase_if(limits_, [&](const auto& each) {
      return each.first.first == pb::QuotaId::DIRECTORY && used_[each.first].files() == 0;
    });
    const QuotaPage page = fs_.admin.List(std::nullopt, kMaxQuotasRead).value();
    REQUIRE(page.quotas.size() == limits_.size());
    for (const QuotaSummary& quota : page.quotas)
      REQUIRE(quota.used.DebugString() ==
              used_[Key(quota.id.kind(), quota.id.number())].DebugString());
    RequireCleanStore(fs_.shell);
  }

  std::map<pb::FsError, int> outcomes;

 private:
  using Key = std::pair<pb::QuotaId::Kind, uint64_t>;
  using Node = std::shared_ptr<ModelNode>;
  struct Facts {
    InodeId inode = 0;
    uint32_t uid = 0;
    uint32_t gid = 0;
  };
  struct File {
    Node node;
    InodeId tree = 0;
    std::vector<Key> quotas;
  };

  static int64_t SpaceFor(size_t size) {
    return std::max<int64_t>(1, (static_cast<int64_t>(size) + kQuotaBlock - 1) / kQuotaBlock) *
           kQuotaBlock;
  }

  void Survey() {
    files_.clear();
    used_.clear();
    Visit("", model_.root(), 0);
  }

  void Visit(const std::string& path, const Node& node, InodeId tree) {
    const Facts& facts = facts_.at(node);
    if (limits_.contains({pb::QuotaId::DIRECTORY, facts.inode})) tree = facts.inode;
    File& file = files_[path];
    file = {node,
            tree,
            {{pb::QuotaId::FILE_SYSTEM, 0},
             {pb::QuotaId::USER, facts.uid},
             {pb::QuotaId::GROUP, facts.gid}}};
    if (tree != 0) file.quotas.emplace_back(pb::QuotaId::DIRECTORY, tree);
    for (const Key& key : file.quotas)
      used_[key] = Plus(used_[key], MakeAmount(SpaceFor(node->data.size()), 1));
    for (const auto& [name, child] : node->children)
      Visit(absl::StrCat(path, "/", name), child, tree);
  }

  // The root if there is none of this type.
  std::string AnyPath(pb::FileType type) {
    std::vector<std::string> paths;
    for (const auto& [path, file] : files_) {
      if (type == pb::FILE_TYPE_NONE || file.node->type == type) paths.push_back(path);
    }
    return paths.empty() ? "" : paths[random_() % paths.size()];
  }

  std::string NameIn(const std::string& directory) {
    return absl::StrCat(directory, "/", random_() % 5);
  }

  // The model has grown by the file already. False: it has to take that back.
  bool ExpectGrowth(const std::string& path, bool is_new, pb::FsError real) {
    Survey();
    const bool fits = std::ranges::none_of(files_.at(path).quotas, [&](const Key& key) {
      if (!limits_.contains(key)) return false;
      const pb::QuotaAmount& limit = limits_[key];
      return limit.bytes() != 0 ? used_[key].bytes() > limit.bytes()
                                : is_new && used_[key].files() > limit.files();
    });
    REQUIRE(real == (fits ? pb::FS_OK : pb::FS_DQUOT));
    ++outcomes[real];
    return fits;
  }

  void Make(const std::string& path, pb::FileType type) {
    if (model_.Make(type, path, 0777) != pb::FS_OK) return;
    const size_t slash = path.rfind('/');
    Facts& facts =
        facts_[files_.at(path.substr(0, slash)).node->children.at(path.substr(slash + 1))];
    facts.uid = random_() % 3;
    facts.gid = random_() % 3;
    fs_.shell.Become(facts.uid, facts.gid);
    const pb::FsError real =
        type == pb::REGULAR ? fs_.shell.MakeFile(path) : fs_.shell.Mkdir(path, 0777);
    fs_.shell.Become(0, 0);
    if (ExpectGrowth(path, /*is_new=*/true, real)) {
      facts.inode = fs_.shell.MustStat(path).file().inode();
    } else {
      REQUIRE(model_.Remove(path) == pb::FS_OK);
    }
  }

  // Without holes, so that the size tells the usage.
  void Write(const std::string& path) {
    if (path.empty()) return;
    std::string& data = files_.at(path).node->data;
    const std::string before = data;
    const uint64_t offset = random_() % (data.size() + 1);
    std::string bytes;
    const pb::FsError real = fs_.shell.WriteBlob(path, offset, 1 + random_() % 20'000, &bytes);
    REQUIRE(model_.Write(path, offset, bytes) == pb::FS_OK);
    if (SpaceFor(data.size()) == SpaceFor(before.size())) {
      REQUIRE(real == pb::FS_OK);
    } else if (!ExpectGrowth(path, /*is_new=*/false, real)) {
      data = before;
    }
    REQUIRE(fs_.shell.ReadFile(path, 0, 1 << 20, &bytes) == pb::FS_OK);
    REQUIRE((bytes == data));
  }

  void Rename(const std::string& from, const std::string& directory) {
    const std::string to = NameIn(directory);
    const bool crosses =
        files_.at(from.substr(0, from.rfind('/'))).tree != files_.at(directory).tree;
    const pb::FsError real = fs_.shell.Rename(from, to);
    ++outcomes[real];
    if (real != pb::FS_XDEV) REQUIRE(real == model_.Rename(from, to));
    if (is_settled_ && (real == pb::FS_XDEV || real == pb::FS_OK))
      REQUIRE(crosses == (real == pb::FS_XDEV));
  }

  QuotaShell& fs_;
  std::mt19937 random_;
  Model model_;
  std::map<Node, Facts> facts_;
  std::map<Key, pb::QuotaAmount> limits_;
  bool is_settled_ = true;
  // As of the last Survey.
  std::map<std::string, File> files_;
  std::map<Key, pb::QuotaAmount> used_;
};

TEST_CASE("quotas: random steps are refused exactly when the model says so") {
  const uint32_t seed = GENERATE(1u, 2u, 3u, 4u);
  INFO("seed " << seed);
  QuotaShell fs;
  QuotaWalk walk(fs, seed);
  for (int round = 0; round < 25; ++round) {
    for (int step = 0; step < 20; ++step) walk.Step();
    walk.ChangeQuota();
    walk.Compare();
  }
  CHECK(walk.outcomes[pb::FS_DQUOT] > 0);
  CHECK(walk.outcomes[pb::FS_XDEV] > 0);
}

TEST_CASE("quotas: accounts follow links, orphans, clones and merges on an aged store") {
  AgedEngine aged;
  QuotaShell fs(aged.Open(1));
  Walk walk(fs.shell, 1);
  const pb::QuotaId user = MakeQuotaId(pb::QuotaId::USER, 0);
  for (int round = 0; round < 4; ++round) {
    for (int step = 0; step < 70; ++step) walk.Step();
    fs.Limit(round == 0 ? user : pb::QuotaId(), kRoomy, 0);
    walk.WriteInPieces("pieces");
    fs.shell.wall_time_ns += 2 * static_cast<int64_t>(kQuietMs) * 1'000'000;
    fs.shell.MergeAll();
    fs.shell.PurgeAll();
    walk.Compare();
    CHECK(fs.Used(user).bytes() == UsageOfTestFs(fs.shell).bytes());
  }
}

}  // namespace
}  // namespace openefs::metadata
