// ONC RPC messages (RFC 5531) without their arguments and results.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/buffer.h"
#include "common/limits.h"
#include "proto/common.pb.h"

namespace openefs::rpc {

// A record is one RPC message: the largest WRITE and room for what is around it.
inline constexpr uint32_t kMaxRecordBytes = kMaxIoBytes + (64u << 10);

// xid, REPLY, MSG_ACCEPTED, an empty verifier, accept_stat.
inline constexpr uint32_t kReplyHeaderBytes = 6 * 4;

inline constexpr uint32_t kAuthNone = 0;
inline constexpr uint32_t kAuthSys = 1;
inline constexpr uint32_t kRpcsecGss = 6;
inline constexpr uint32_t kAuthTls = 7;
inline constexpr uint32_t kMaxMachineNameBytes = 255;

// Who comes with AUTH_NONE.
inline constexpr uint32_t kNobody = 65534;

struct CallHeader {
  uint32_t xid = 0;
  uint32_t program = 0;
  uint32_t version = 0;
  uint32_t procedure = 0;
  pb::Credentials credentials;
  size_t arguments_at = 0;    // where the arguments begin in the record
  bool is_tls_probe = false;  // a NULL call with AUTH_TLS (RFC 9289 4.1)
};

enum class CallFault {
  kNone,
  kMalformed,       // not a call, or not readable: there is nobody to answer
  kRpcMismatch,     // RPC_MISMATCH
  kBadCredentials,  // AUTH_BADCRED
  kTooWeak,         // AUTH_TOOWEAK: a flavor we do not take
};

// Reads the header of one record. With any fault but kMalformed the xid is set.
CallFault DecodeCall(std::string_view record, CallHeader* call);

// Whether a record is the answer to a call of ours, as far as its first bytes tell.
bool IsReply(std::string_view record);

struct ReplyHeader {
  uint32_t xid = 0;
  bool success = false;   // MSG_ACCEPTED and SUCCESS
  size_t results_at = 0;  // where the results begin in the record
};
// False: it is not readable.
bool DecodeReply(const Buffer& record, ReplyHeader* reply);

// The header of a call; `credentials` is their opaque body.
std::string EncodeCall(uint32_t xid, uint32_t program, uint32_t version, uint32_t procedure,
                       uint32_t flavor, std::string_view credentials);

enum class AcceptStatus : uint32_t {
  kSuccess = 0,
  kProgramUnavailable = 1,
  kProgramMismatch = 2,
  kProcedureUnavailable = 3,
  kGarbageArguments = 4,
  kSystemError = 5,
};

// The whole reply, but for its record mark and, after kSuccess, the results. kProgramMismatch says
// that `version` is the only one there is.
std::string EncodeAccepted(uint32_t xid, AcceptStatus status, uint32_t version);

// The whole reply to a TLS probe that lets the client begin its handshake.
std::string EncodeStartTls(uint32_t xid);

// MSG_DENIED for a fault other than kNone and kMalformed.
std::string EncodeDenied(uint32_t xid, CallFault fault);

}  // namespace openefs::rpc
