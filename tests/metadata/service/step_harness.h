// A group with a file and a client, for tests of OPEN and CLOSE beside the log.
#pragma once

#include "metadata/fsck/check.h"
#include "metadata/schema/keys.h"
#include "tests/metadata/service/group_harness.h"

namespace openefs::metadata::testing {

inline pb::SegmentRequest OnRoot(const std::string& session, uint32_t sequence,
                                 pb::Operation operation) {
  pb::SegmentRequest request = WithSlot(session, sequence, PutRoot());
  *request.add_operations() = std::move(operation);
  return request;
}

inline pb::SegmentRequest OnFile(const std::string& session, uint32_t sequence,
                                 const pb::FileRef& file, pb::Operation operation) {
  pb::SegmentRequest request = WithSlot(session, sequence, PutFile(file));
  *request.add_operations() = std::move(operation);
  return request;
}

inline pb::Operation OpenIt() { return Open("file", 1, "owner"); }

inline pb::SegmentRequest OpenOfSlot(const std::string& session, uint32_t slot) {
  pb::SegmentRequest request = OnRoot(session, 1, OpenIt());
  request.mutable_slot()->set_slot(slot);
  return request;
}

// A file, and a client that has closed it.
struct Files : Harness {
  explicit Files(uint32_t rules = kNewestRules) {
    first_rules = rules;
    node.Lead();
    pb::Operation format;
    format.mutable_format_file_system()->set_fs_id(testing::kFs);
    One(format);
    session = Connect("client");
    const pb::SegmentResponse made =
        Ok(OnRoot(session, 1, Open("file", 3, "owner", pb::Open::GUARDED)));
    file = made.registers().current();
    Ok(Closing(2, made.results(1).open().stateid()));
    LogAll();
    Ok(WithSlot(session, 3, PutRoot()));  // which renews the lease
  }

  pb::SegmentResponse Ok(pb::SegmentRequest request) {
    Answer answer = Run(std::move(request));
    REQUIRE(answer.ok());
    for (const auto& result : (*answer)->results()) REQUIRE(result.error() == pb::FS_OK);
    return **answer;
  }
  pb::SegmentRequest Closing(uint32_t sequence, const pb::Stateid& stateid) {
    return OnFile(session, sequence, file, Close(stateid));
  }
  // What steps have left reaches the store.
  void LogAll() {
    clock.AdvanceMs(2'000);
    group->Tend();
  }
  pb::FsError Find(uint32_t sequence) {
    return Run(WithSlot(session, sequence, PutFile(file))).value()->results(0).error();
  }
  void Purge() {
    pb::Operation purge;
    purge.mutable_purge_orphans();
    REQUIRE(One(purge).error() == pb::FS_OK);
    CHECK(CheckStore(*group->Snapshot()).problems == std::vector<std::string>());
  }
  size_t CountStates() {
    size_t states = 0;
    const std::string prefix = keys::Prefix(keys::kClusterWide, KeyTag::kState);
    const auto snapshot = group->Snapshot();
    for (auto it = snapshot->Scan(prefix, PrefixEnd(prefix)); it->Valid(); it->Next()) ++states;
    return states;
  }

  std::string session;
  pb::FileRef file;
};

}  // namespace openefs::metadata::testing
