// Where segments and their answers have the bytes of files: small writes, which the metadata keeps,
// and the rows of a file system that migrates. Between processes those travel beside the message.
#pragma once

#include "common/calls/payload.h"
#include "proto/metadata.pb.h"

namespace openefs::metadata {

bool HasFileBytes(const pb::SegmentRequest& request);
calls::PayloadFields FileBytesIn(pb::SegmentRequest* request);
calls::PayloadFields FileBytesIn(pb::SegmentResponse* response);

}  // namespace openefs::metadata
