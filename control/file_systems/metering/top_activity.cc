#include "control/file_systems/metering/top_activity.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "common/limits.h"
#include "common/shards.h"
#include "control/core/records/system_client.h"
#include "metadata/client/routing.h"

namespace openefs::control {
namespace {

// One list makes at most so many calls for paths. The samples beyond them have no known directory.
constexpr size_t kMaxLookups = 256;
// A path that changes shards more often begins with "...".
constexpr int kMostShardsOfPath = 4;

using Paths = std::map<std::pair<FileSystemId, InodeId>, std::string>;

Paths::key_type KeyOf(FileSystemId fs_id, InodeId inode) {
  return {ShardIdOfInode(fs_id, inode), inode};
}

class Ranking {
 public:
  TopRow& Row(FileSystemId fs_id, const std::string& name, const std::string& access_point) {
    return rows_.try_emplace({fs_id, name, access_point}, TopRow{fs_id, name, access_point})
        .first->second;
  }

  std::vector<TopRow> Busiest() const {
    std::vector<TopRow> rows;
    for (const auto& [key, row] : rows_) rows.push_back(row);
    std::sort(rows.begin(), rows.end(),
              [](const TopRow& a, const TopRow& b) { return a.metered_bytes > b.metered_bytes; });
    rows.resize(std::min(rows.size(), kMaxTopRows));
    return rows;
  }

 private:
  std::map<std::tuple<FileSystemId, std::string, std::string>, TopRow> rows_;
};

double SecondsOf(const pb::Activity& activity) { return std::max(activity.elapsed_ms(), 1u) / 1e3; }

void Add(const pb::Activity::Client& client, double seconds, TopRow* row) {
  row->requests += client.requests() / seconds;
  row->metered_bytes += client.metered_bytes() / seconds;
  row->read_bytes += client.read_bytes() / seconds;
  row->written_bytes += client.written_bytes() / seconds;
  row->request_us += client.request_us() / seconds;
  row->waited_us += client.waited_us() / seconds;
  row->latencies.Add({client.latencies().data(), static_cast<size_t>(client.latencies_size())});
}

std::set<Paths::key_type> SampledInodes(const std::vector<pb::Activity>& activities) {
  std::set<Paths::key_type> inodes;
  for (const pb::Activity& activity : activities) {
    for (const pb::Activity::Sample& sample : activity.samples()) {
      if (sample.inode() != 0) inodes.insert(KeyOf(activity.fs_id(), sample.inode()));
    }
  }
  return inodes;
}

std::vector<pb::SegmentRequest> PlanLookups(const std::set<Paths::key_type>& inodes) {
  std::vector<pb::SegmentRequest> lookups;
  pb::FindDirectories* last = nullptr;
  for (const auto& [fs_id, inode] : inodes) {
    if (last == nullptr || last->fs_id() != fs_id || last->inodes_size() == kMaxFoundDirectories) {
      if (lookups.size() == kMaxLookups) break;
      metadata::RouteToFileSystem(fs_id, &lookups.emplace_back());
      last = lookups.back().add_operations()->mutable_find_directories();
      last->set_fs_id(fs_id);
    }
    last->add_inodes(inode);
  }
  return lookups;
}

std::string Join(const std::string& top, const std::string& rest) {
  if (rest.empty()) return top;
  return top == "/" ? rest : (top.empty() ? "..." : top) + rest;
}

// A lookup that fails leaves its paths unknown.
Paths FindPaths(metadata::MetadataClient& client, const std::set<Paths::key_type>& inodes,
                int shards_left) {
  if (inodes.empty() || shards_left == 0) return {};
  const std::vector<pb::SegmentRequest> lookups = PlanLookups(inodes);
  const auto results = ExecuteEach(client, lookups, {.timeout_ms = kApiPatienceMs});
  Paths paths;
  std::map<Paths::key_type, Paths::key_type> below;
  std::set<Paths::key_type> tops;
  for (size_t i = 0; i < lookups.size(); ++i) {
    const pb::FindDirectories& asked = lookups[i].operations(0).find_directories();
    if (!results[i].ok() || results[i]->directories().paths_size() != asked.inodes_size()) continue;
    for (int k = 0; k < asked.inodes_size(); ++k) {
      const pb::DirectoriesResult& found = results[i]->directories();
      const Paths::key_type key = {asked.fs_id(), asked.inodes(k)};
      paths[key] = found.paths(k);
      if (k < found.below_size() && found.below(k) != 0)
        tops.insert(below[key] = KeyOf(asked.fs_id(), found.below(k)));
    }
  }
  Paths above = FindPaths(client, tops, shards_left - 1);
  for (const auto& [key, top] : below) paths[key] = Join(above[top], paths[key]);
  return paths;
}

}  // namespace

std::vector<TopRow> TopClients(const std::vector<pb::Activity>& activities) {
  Ranking ranking;
  for (const pb::Activity& activity : activities) {
    for (const pb::Activity::Client& client : activity.clients()) {
      Add(client, SecondsOf(activity),
          &ranking.Row(activity.fs_id(), client.address(), activity.access_point()));
    }
  }
  return ranking.Busiest();
}

std::vector<TopRow> TopUsers(const std::vector<pb::Activity>& activities) {
  Ranking ranking;
  for (const pb::Activity& activity : activities) {
    for (const pb::Activity::Client& user : activity.users()) {
      TopRow& row = ranking.Row(activity.fs_id(), std::to_string(user.uid()), "");
      row.uid = user.uid();
      Add(user, SecondsOf(activity), &row);
    }
  }
  return ranking.Busiest();
}

std::vector<TopRow> TopDirectories(metadata::MetadataClient& client,
                                   const std::vector<pb::Activity>& activities) {
  Paths paths = FindPaths(client, SampledInodes(activities), kMostShardsOfPath);
  Ranking ranking;
  for (const pb::Activity& activity : activities) {
    // Requests are drawn by their bytes, so a small one stands for more of its kind.
    const auto weight = [](const auto& sample) {
      return 1.0 / std::max(sample.metered_bytes(), 1u);
    };
    double weights = 0;
    for (const pb::Activity::Sample& sample : activity.samples()) weights += weight(sample);
    const double seconds = SecondsOf(activity);
    for (const pb::Activity::Sample& sample : activity.samples()) {
      TopRow& row =
          ranking.Row(activity.fs_id(), paths[KeyOf(activity.fs_id(), sample.inode())], "");
      row.requests += activity.requests() / seconds * weight(sample) / weights;
      row.metered_bytes += activity.metered_bytes() / seconds / activity.samples_size();
    }
  }
  return ranking.Busiest();
}

std::map<InodeId, std::string> FindDirectoryPaths(metadata::MetadataClient& client, FileSystemId fs,
                                                  const std::vector<InodeId>& directories) {
  constexpr int kMostShardChanges = 32;
  std::set<Paths::key_type> keys;
  for (const InodeId directory : directories) keys.insert(KeyOf(fs, directory));
  Paths found = FindPaths(client, keys, kMostShardChanges);
  std::map<InodeId, std::string> paths;
  for (const auto& key : keys) paths[key.second] = found[key];
  return paths;
}

}  // namespace openefs::control
