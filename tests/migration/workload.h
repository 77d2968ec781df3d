// NFS clients of each minor version and the groups' background work, at random, on one file
// system. The twin judges the answers (world.h), so nothing here knows what is right.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/migration/world.h"

namespace openefs::migration {

class Workload {
 public:
  Workload(World* world, FileSystemId fs);

  // One request of a client, a copy of an earlier one, or a piece of background work.
  void Step();

  uint64_t waits() const { return waits_; }  // requests that heard FS_MOVED

 private:
  struct Held {
    pb::FileRef file;
    pb::Stateid stateid;
  };
  struct Client {
    std::string name;
    bool minor_zero = false;
    bool older_than_migrations = false;
    uint64_t id = 0;
    std::string session = {};  // or the address
    uint32_t sequence = 0;
    uint32_t owner_seqid = 0;
    std::vector<Held> opens = {};
    std::vector<Held> delegations = {};
    std::optional<pb::SegmentRequest> waiting = {};  // for the migration
  };

  void Act(Client& client);
  void Mount(Client& client);
  void Send(Client& client, pb::SegmentRequest request);
  void Learn(Client& client, const pb::SegmentRequest& request,
             const pb::SegmentResponse& response);
  pb::SegmentRequest Request(Client& client, std::vector<pb::Operation> operations);
  std::vector<pb::Operation> OnNames(Client& client);
  std::vector<pb::Operation> OnOpenFile(Client& client);
  pb::Operation OpenBy(Client& client, const std::string& name);
  pb::Operation Write(const pb::Stateid& stateid);
  pb::NewBlob NewBlob(uint32_t length);
  pb::Operation Root() const;
  std::string Name() { return "f" + std::to_string(world_.Below(8)); }

  void SendCopy();
  void Tend();
  void Merge(GroupId group);
  void Repair(GroupId group);
  // The group that the map names, or one that it has named before.
  GroupId Route();

  World& world_;
  const FileSystemId fs_;
  std::vector<Client> clients_;
  std::set<GroupId> routes_;
  std::vector<pb::SegmentRequest> sent_;
  uint64_t waits_ = 0;
};

}  // namespace openefs::migration
