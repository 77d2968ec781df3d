// A COMPOUND4res under construction (RFC 8881 16.2.3, RFC 7530 15.2).
#pragma once

#include <memory>
#include <string_view>

#include "common/xdr/xdr.h"
#include "proto/nfs4.h"
#include "server/nfs4/session_table.h"

namespace openefs::nfs4 {

class CompoundReply {
 public:
  explicit CompoundReply(std::string_view tag) {
    constexpr size_t kUsualBytes = 319;  // SEQUENCE, OPEN and attributes
    writer_.Expect(kUsualBytes);
    status_at_ = writer_.ReserveU32();
    writer_.Opaque(tag);
    count_at_ = writer_.ReserveU32();
  }

  xdr::Writer& writer() { return writer_; }

  ReplyBody Finish(nfsstat4 status, size_t results) {
    writer_.PatchU32(status_at_, status);
    writer_.PatchU32(count_at_, static_cast<uint32_t>(results));
    return std::make_shared<const BufferList>(writer_.Finish());
  }

 private:
  xdr::Writer writer_;
  size_t status_at_;
  size_t count_at_;
};

}  // namespace openefs::nfs4
