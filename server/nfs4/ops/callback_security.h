// callback_sec_parms4 (RFC 8881 18.36): as whom callbacks are made.
#pragma once

#include "common/xdr/xdr.h"
#include "proto/metadata.pb.h"

namespace openefs::nfs4 {

// Reads csa_cb_program and callback_sec_parms4<> into the callback fields of `channel`; malformed
// ones fail the reader. AUTH_SYS is taken where it is offered, else AUTH_NONE. False: neither is,
// and the client cannot be called.
bool DecodeCallbackSecurity(xdr::Reader& reader, pb::ChannelAttributes* channel);

}  // namespace openefs::nfs4
