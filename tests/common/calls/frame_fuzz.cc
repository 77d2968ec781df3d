// Batches of frames from a hostile peer, cut into pieces at hostile places.
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "common/buffer.h"
#include "common/calls/frame.h"
#include "common/check.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using openefs::Buffer;
  if (size == 0) return 0;
  const size_t step = data[0] + 1;
  const Buffer whole = Buffer::Copy({reinterpret_cast<const char*>(data) + 1, size - 1});
  openefs::BufferList batch;
  for (size_t at = 0; at < whole.size(); at += step) batch.push_back(whole.Slice(at, step));
  auto frames = openefs::calls::DecodeBatch(batch);
  if (!frames.ok()) return 0;
  // What was accepted means the same when it is written again.
  openefs::calls::FrameQueue queue;
  for (const openefs::calls::Frame& frame : *frames) queue.Push(frame);
  size_t again = 0;
  while (!queue.empty()) {
    const auto part = openefs::calls::DecodeBatch(queue.TakeBatch());
    OPENEFS_CHECK(part.ok());
    for (const openefs::calls::Frame& frame : *part) {
      const openefs::calls::Frame& first = frames->at(again++);
      OPENEFS_CHECK(frame.kind == first.kind && frame.method == first.method &&
                    frame.call_id == first.call_id && frame.status == first.status &&
                    frame.message.header == first.message.header &&
                    openefs::TotalBytes(frame.message.payload) ==
                        openefs::TotalBytes(first.message.payload));
    }
  }
  OPENEFS_CHECK(again == frames->size());
  return 0;
}
