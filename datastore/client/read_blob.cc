#include "datastore/client/read_blob.h"

#include <algorithm>
#include <utility>

namespace openefs::datastore {
namespace {

// The part of each data fragment that [offset, end) of the blob lies in.
std::array<ColumnRange, kMaxFragments> WantedOf(const Stripe& stripe, uint32_t offset,
                                                uint32_t end) {
  std::array<ColumnRange, kMaxFragments> wanted;
  for (int i = 0; i < stripe.spec->k; ++i) {
    const uint32_t begin = stripe.BeginOf(i);
    const uint32_t from = std::max(begin, offset);
    const uint32_t to = std::min(begin + stripe.LengthOf(i), end);
    if (from < to) wanted[static_cast<size_t>(i)] = {from - begin, to - begin};
  }
  return wanted;
}

}  // namespace

void ReadBlob(std::shared_ptr<ClientContext> context, const CodeSpec& spec, const BlobRange& range,
              absl::AnyInvocable<void(absl::StatusOr<BufferList>)> done) {
  FetchRequest request;
  request.id = range.id;
  request.requester = range.requester;
  request.blob_length = range.blob_length;
  request.turn_bytes = std::max<uint64_t>(range.length, kMinReadBytes);
  request.wanted =
      WantedOf(Stripe(spec, range.blob_length), range.offset, range.offset + range.length);
  auto joined = [done =
                     std::move(done)](absl::StatusOr<FetchFragments::Fragments> fragments) mutable {
    if (!fragments.ok()) return done(fragments.status());
    BufferList bytes;
    for (Buffer& fragment : *fragments) {
      if (!fragment.empty()) bytes.push_back(std::move(fragment));
    }
    done(std::move(bytes));
  };
  std::make_shared<FetchFragments>(std::move(context), spec, request, std::move(joined))->Start();
}

}  // namespace openefs::datastore
