// A world in which the front-end has opened "f" for a Linux client, and the leader does not know.
#pragma once

#include <catch2/catch.hpp>
#include <string>

#include "metadata/contract/inode_leases.h"
#include "metadata/contract/named_states.h"
#include "tests/server/cache/lease_world.h"

namespace openefs::metadata::testing {

inline bool IsMadeByFrontEnd(const pb::Stateid& open) { return IsLeasedState(OpenNamedBy(open)); }

struct LocalOpenWorld : LeaseWorld {
  explicit LocalOpenWorld(uint32_t uid = 0) {
    client.credentials.set_uid(uid);
    client.credentials.set_gid(uid);
    client.WarmOpens("f");
    client.Warm({PutFile(file), Read({})});
    AdvanceMs(1'500);  // an entry takes the last CLOSE along
    open = client.MustOpen("f");
    REQUIRE(IsMadeByFrontEnd(open));
    REQUIRE(Opens() == 0);
  }

  // After an entry has logged the steps.
  size_t Opens() {
    pb::Operation nothing;
    nothing.mutable_note_access()->set_fs_id(kFs);
    MustRun({nothing});
    return CountRows(KeyTag::kStateByFile, kFs);
  }
  size_t Orphans() {
    pb::Operation purge;
    purge.mutable_purge_orphans()->set_max_extents(100);
    MustRun({purge});
    return CountRows(KeyTag::kOrphan, kFs);
  }
  pb::FsError On(const pb::Operation& operation) {
    return client.Last({PutFile(file), operation}).error();
  }
  std::string Bytes() { return BytesOf(client.Last({PutFile(file), Read(open)})); }
  void Crash() {
    client.via->cache = nullptr;
    client.via = &AddFrontEnd();
  }
  // Until the leader has expired the holder.
  void CrashAndWait() {
    Crash();
    AdvanceMs(3'000);
    REQUIRE(client.IsInDoubt());
  }

  const pb::FileRef file = MakeFile("f", "bytes");
  LeaseClient client{this, &AddFrontEnd(), "client", LeaseClient::kLinux};
  LeaseClient other{this, nullptr, "other"};
  pb::Stateid open;
};

}  // namespace openefs::metadata::testing
