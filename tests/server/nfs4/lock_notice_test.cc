// CB_NOTIFY_LOCK: a client that waits for a lock hears when it is free.
#include <catch2/catch.hpp>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "common/metrics/metrics.h"
#include "tests/common/wait.h"
#include "tests/server/support/file_client.h"
#include "tests/server/support/local_cluster.h"

namespace openefs::testing {
namespace {

using namespace nfs4;

NfsClient MountForCallbacks(uint16_t port, const std::string& owner) {
  NfsClient nfs(port);
  nfs.session_flags = CREATE_SESSION4_FLAG_CONN_BACK_CHAN;
  nfs.Mount(owner);
  return nfs;
}

// A client that has "f" open, and was promised notices.
struct LockWaitingClient {
  LockWaitingClient(uint16_t port, const std::string& name) : files(MountForCallbacks(port, name)) {
    Await([this] {
      file = files.Open("f");
      return (file.flags & OPEN4_RESULT_MAY_NOTIFY_LOCK) != 0;
    });
  }

  // For the byte at `offset`, by the lock state if there is one. Returns the flags of SEQUENCE.
  uint32_t Wait(nfsstat4 expected, const std::string& owner, const Stateid& lock = "") {
    NfsClient& nfs = files.nfs();
    CompoundReply reply =
        nfs.Run(nfs.InSession().PutFh(file.handle).Op(OP_LOCK, [&](xdr::Writer& writer) {
          writer.U32(WRITEW_LT);
          writer.Bool(false);
          writer.U64(offset);
          writer.U64(1);
          writer.Bool(lock.empty());
          if (lock.empty()) writer.U32(0);
          writer.FixedOpaque(lock.empty() ? file.stateid : lock);
          writer.U32(0);
          if (!lock.empty()) return;
          writer.U64(nfs.client_id);
          writer.Opaque(owner);
        }));
    REQUIRE(reply.status == expected);
    REQUIRE(reply.Next(OP_SEQUENCE) == NFS4_OK);
    reply.results.FixedOpaque(NFS4_SESSIONID_SIZE + 4 * 4);
    return reply.results.U32();
  }

  // The owner that the next callback names.
  std::string NextNotice() {
    const NfsClient::Callback call = files.nfs().ReceiveCallback();
    xdr::Reader reader(Buffer::Copy(call.arguments));
    reader.FixedOpaque(5 * 4 + NFS4_SESSIONID_SIZE + 5 * 4);  // the header and CB_SEQUENCE
    REQUIRE(reader.U32() == OP_CB_NOTIFY_LOCK);
    CHECK(std::string(reader.Opaque(NFS4_FHSIZE)) == file.handle);
    CHECK(reader.U64() == files.nfs().client_id);
    std::string owner(reader.Opaque(NFS4_OPAQUE_LIMIT));
    CHECK((reader.ok() && reader.remaining() == 0));
    files.nfs().AnswerCallback(call);
    return owner;
  }

  FileClient files;
  OpenedFile file;
  uint64_t offset = 0;
};

// The holder has byte 0 of "f", through another front-end than the waiter's.
struct LockContest {
  void Unlock() { REQUIRE(holder.Unlock(held, lock, 0, 1) == NFS4_OK); }

  int64_t lease_ms = 60'000;
  LocalCluster cluster{2, lease_ms};
  FileClient holder{cluster.port(0), "holder"};
  OpenedFile held = holder.Open("f");
  Stateid lock = holder.Lock(held, "holder", 0, 1).second;
  LockWaitingClient waiter{cluster.port(1), "waiter"};
};

TEST_CASE("lock notices: a waiter hears of an unlock, a close and a reboot") {
  LockContest test;
  CHECK((test.held.flags & OPEN4_RESULT_MAY_NOTIFY_LOCK) == 0);  // it cannot be called
  test.waiter.Wait(NFS4ERR_DENIED, "waits");
  SECTION("unlock") { test.Unlock(); }
  SECTION("close") { REQUIRE(test.holder.Close(test.held) == NFS4_OK); }
  SECTION("reboot") {
    NfsClient rebooted(test.cluster.port(0));
    CompoundReply made = rebooted.Run(rebooted.ExchangeId("holder", 2));
    REQUIRE(made.Next(OP_EXCHANGE_ID) == NFS4_OK);
    rebooted.client_id = made.results.U64();
    rebooted.create_sequence_id = made.results.U32();
    REQUIRE(rebooted.Run(rebooted.CreateSession()).status == NFS4_OK);
  }
  CHECK(test.waiter.NextNotice() == "waits");
  test.waiter.Wait(NFS4_OK, "waits");
}

TEST_CASE("lock notices: waiters hear in their order, also behind one that has given up") {
  LockContest test;
  REQUIRE(test.waiter.files.Lock(test.waiter.file, "does not block", 0, 1).first == NFS4ERR_DENIED);
  for (const char* owner : {"gives up", "second", "gives up", "third"})
    test.waiter.Wait(NFS4ERR_DENIED, owner);
  test.Unlock();
  for (const char* owner : {"gives up", "second", "third"})
    CHECK(test.waiter.NextNotice() == owner);
}

uint64_t LockChecks() {
  return metrics::GetCounter("openefs_nfs_lock_checks_total",
                             "Calls that asked whether an awaited lock is free")
      .Value();
}

TEST_CASE("lock notices: locks that stay held cost nothing while others pass on") {
  constexpr uint64_t kWaiters = 100;
  LockContest test;
  std::vector<Stateid> locks;
  for (uint64_t i = 1; i <= kWaiters; ++i) {
    locks.push_back(test.holder.Lock(test.held, std::to_string(i), 2 * i, 1).second);
    test.waiter.offset = 2 * i;
    test.waiter.Wait(NFS4ERR_DENIED, std::to_string(i));
  }
  const uint64_t before = LockChecks();
  for (uint64_t i = 1; i <= kWaiters; ++i) {
    REQUIRE(test.holder.Unlock(test.held, locks[i - 1], 2 * i, 1) == NFS4_OK);
    REQUIRE(test.waiter.NextNotice() == std::to_string(i));
  }
  // One for each release, and those of the waiters' arrival that were still due.
  CHECK(LockChecks() - before <= 3 * kWaiters);
}

TEST_CASE("lock notices: a waiter hears when the holder's lease has lapsed") {
  LockContest test{.lease_ms = 1'500};
  REQUIRE(test.holder.Stat("f").status == NFS4_OK);
  test.waiter.Wait(NFS4ERR_DENIED, "waits");
  CHECK(test.waiter.NextNotice() == "waits");
}

TEST_CASE("lock notices: a waiter hears also from a leader that cannot watch locks") {
  LockContest test;
  test.cluster.RefuseLockWatches();
  const uint64_t before = LockChecks();
  test.waiter.Wait(NFS4ERR_DENIED, "waits");
  Await([before] { return LockChecks() >= before + 2; });
  test.Unlock();
  CHECK(test.waiter.NextNotice() == "waits");
}

TEST_CASE("lock notices: one for a lock state names its owner") {
  LockContest test;
  const Stateid own = test.waiter.files.Lock(test.waiter.file, "has a lock", 5, 1).second;
  test.waiter.Wait(NFS4ERR_DENIED, "", own);
  test.Unlock();
  CHECK(test.waiter.NextNotice() == "has a lock");
}

TEST_CASE("lock notices: after a failover, the first OPEN promises them") {
  LockContest test;
  test.waiter.files.nfs().Reconnect(test.cluster.port(0));
  CHECK((test.waiter.files.Open("f").flags & OPEN4_RESULT_MAY_NOTIFY_LOCK) != 0);
}

TEST_CASE("lock notices: after a failover, the denial asks for a back channel") {
  LockContest test;
  NfsClient& nfs = test.waiter.files.nfs();
  nfs.Reconnect(test.cluster.port(0));
  CHECK(test.waiter.Wait(NFS4ERR_DENIED, "waits") == SEQ4_STATUS_CB_PATH_DOWN_SESSION);
  Compound bind;
  bind.Op(OP_BIND_CONN_TO_SESSION, [&nfs](xdr::Writer& writer) {
    writer.FixedOpaque(nfs.session_id);
    writer.U32(CDFC4_FORE_OR_BOTH);
    writer.Bool(false);
  });
  REQUIRE(nfs.Run(bind).status == NFS4_OK);
  Await([&] { return (test.waiter.files.Open("f").flags & OPEN4_RESULT_MAY_NOTIFY_LOCK) != 0; });
  test.Unlock();
  CHECK(test.waiter.NextNotice() == "waits");
}

}  // namespace
}  // namespace openefs::testing
