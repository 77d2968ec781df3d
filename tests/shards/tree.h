// A Max I/O file system of four shards with one client, for tests that choose what lies where.
#pragma once

#include <catch2/catch.hpp>

#include "tests/shards/compounds.h"
#include "tests/shards/rest_check.h"
#include "tests/shards/tree_model.h"

namespace openefs::shards {

struct Tree {
  static constexpr uint32_t kShards = 4;

  // Returns once the front-end has done all that it does behind its answer.
  pb::SegmentResponse Send(const pb::SegmentRequest& request);
  pb::SegmentResponse Run(Compound compound) { return Send(slot.Next(std::move(compound))); }
  pb::FsError Error(Compound compound) { return Last(Run(std::move(compound))).error(); }
  // Returns the current file afterwards.
  pb::FileRef Must(Compound compound);
  pb::Attributes Stat(const pb::FileRef& file) { return Last(Run(GetAttr(file))).attributes(); }
  // A name with that beginning that a spread directory keeps in that shard.
  std::string NameInPart(int shard, std::string name) const;

  // Every path below the directory, with mode and links.
  std::string Dump(const pb::FileRef& directory, const std::string& path = "");
  // Lets the job run when all legs are old, and then CheckAtRest.
  void Check();

  Cluster cluster{1, kShards};
  size_t front_end = cluster.AddFrontEnd();
  Slot slot{cluster.Mount("host", 1)};
  const pb::FileRef root = cluster.root();
  // in[i] is the directory "i" of the root, and lies in shard i.
  const std::vector<pb::FileRef> in = MakeDirectories();

 private:
  std::vector<pb::FileRef> MakeDirectories();
};

}  // namespace openefs::shards
