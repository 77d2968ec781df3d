// An NFSv4.1 client of tests: builds COMPOUNDs and reads their replies.
//
//   NfsClient client(port);
//   client.Mount();                                   // EXCHANGE_ID, CREATE_SESSION, ...
//   CompoundReply reply = client.Run(
//       client.InSession().PutRootFh().Lookup("etc").GetFh());
//   REQUIRE(reply.status == NFS4_OK);
//   reply.SkipTo(OP_GETFH);
//   std::string handle(reply.results.Opaque(128));
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/xdr/xdr.h"
#include "proto/nfs4.h"
#include "tests/server/support/rpc_client.h"

namespace openefs::testing {

// COMPOUND4args under construction.
class Compound {
 public:
  using Arguments = std::function<void(xdr::Writer&)>;

  explicit Compound(std::string tag = "", uint32_t minor_version = 1)
      : tag_(std::move(tag)), minor_version_(minor_version) {}

  // Any operation; `arguments` writes what follows the opcode.
  Compound& Op(uint32_t opcode, const Arguments& arguments = {});

  Compound& Sequence(std::string_view session, uint32_t slot, uint32_t sequence_id,
                     bool cache_this = false);
  Compound& PutRootFh() { return Op(nfs4::OP_PUTROOTFH); }
  Compound& PutFh(std::string_view handle);
  Compound& GetFh() { return Op(nfs4::OP_GETFH); }
  Compound& SaveFh() { return Op(nfs4::OP_SAVEFH); }
  Compound& RestoreFh() { return Op(nfs4::OP_RESTOREFH); }
  Compound& Lookup(std::string_view name);
  Compound& Remove(std::string_view name);
  Compound& MakeDirectory(std::string_view name);
  Compound& GetAttr(const std::vector<uint32_t>& attributes);
  // OPEN4_CREATE UNCHECKED4 with mode 0644, CLAIM_NULL, for reading and writing.
  Compound& OpenCreate(uint64_t client_id, std::string_view owner, std::string_view name);
  Compound& Close(std::string_view stateid);
  Compound& Read(std::string_view stateid, uint64_t offset, uint32_t count);
  Compound& Write(std::string_view stateid, uint64_t offset, std::string_view data);

  // NFSv4.2.
  struct Range {  // of the saved file, and where it goes in the current one
    std::string source_stateid;
    std::string target_stateid;
    uint64_t source_offset = 0;
    uint64_t target_offset = 0;
    uint64_t count = 0;
  };
  Compound& GetXattr(std::string_view name);
  Compound& SetXattr(std::string_view name, std::string_view value,
                     uint32_t option = nfs4::SETXATTR4_EITHER);
  Compound& ListXattrs(uint64_t cookie, uint32_t max_bytes);
  Compound& RemoveXattr(std::string_view name);
  Compound& Seek(std::string_view stateid, uint64_t offset, uint32_t what);
  Compound& Allocate(std::string_view stateid, uint64_t offset, uint64_t length);
  Compound& Deallocate(std::string_view stateid, uint64_t offset, uint64_t length);
  Compound& Copy(const Range& range);
  Compound& Clone(const Range& range);

  // To lie about the number of operations.
  Compound& DeclareOperations(uint32_t count);

  std::string Build() const;

 private:
  std::string tag_;
  uint32_t minor_version_;
  uint32_t count_ = 0;
  std::optional<uint32_t> declared_;
  std::string operations_;
};

// COMPOUND4res, read from the front.
struct CompoundReply {
  explicit CompoundReply(std::string bytes);

  nfs4::nfsstat4 status;
  std::string tag;
  uint32_t count;
  xdr::Reader results;  // behind the count

  // The status of the next result, which must be of that operation; its body follows.
  nfs4::nfsstat4 Next(uint32_t opcode);
  // Skips the results of operations without a body, and SEQUENCE, up to that operation; it must
  // have gone well.
  void SkipTo(uint32_t opcode);
};

class NfsClient {
 public:
  explicit NfsClient(uint16_t port, const std::string& address = "127.0.0.1");

  RpcClient& rpc() { return *rpc_; }
  // Another connection, to this or another front-end; the session stays.
  void Reconnect(uint16_t port, const std::string& address = "127.0.0.1");

  // Sends and waits. Stops the test program unless the RPC succeeds.
  CompoundReply Run(const Compound& compound);
  void Send(const Compound& compound);
  CompoundReply Receive();

  // A call of the server, on the way back (RFC 8881 2.10.3.1).
  struct Callback {
    uint32_t xid = 0;
    uint32_t program = 0;
    uint32_t procedure = 0;
    uint32_t flavor = 0;    // of its credentials
    std::string arguments;  // CB_COMPOUND4args
  };
  // The next one. Those of CB_NULL are answered by the way, here and in Receive; others that come
  // while a reply is waited for are kept for this.
  Callback ReceiveCallback();
  // Answers it as done, or with these bytes behind the header of the reply.
  void AnswerCallback(const Callback& call);
  void AnswerCallback(const Callback& call, const std::string& results);
  // How the next session is made: CREATE_SESSION4_FLAG_CONN_BACK_CHAN, to be called.
  uint32_t session_flags = 0;
  uint32_t minor_version = 1;  // or 2; set it before mounting

  // EXCHANGE_ID, CREATE_SESSION and RECLAIM_COMPLETE as this owner.
  void Mount(const std::string& owner = "test client");
  // The same, where it may be refused.
  nfs4::nfsstat4 TryMount(const std::string& owner);
  Compound ExchangeId(const std::string& owner, uint64_t verifier) const;
  Compound CreateSession(uint32_t max_response_bytes = (1 << 20) + 4096,
                         uint32_t max_cached_bytes = 4096, uint32_t max_operations = 16,
                         uint32_t slots = 8) const;

  // A COMPOUND that begins with SEQUENCE, the next one of that slot.
  Compound InSession(uint32_t slot = 0, bool cache_this = true);
  // The same again: a retry.
  Compound Again(uint32_t slot = 0, bool cache_this = true) const;

  uint64_t client_id = 0;
  uint32_t create_sequence_id = 0;
  std::string session_id;
  std::vector<uint32_t> sequence_ids;  // last used, by slot

 private:
  bool TakeCall(const std::string& record);

  std::unique_ptr<RpcClient> rpc_;
  std::deque<Callback> callbacks_;
};

}  // namespace openefs::testing
