// A race between two requests, without threads.
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "metadata/client/metadata_client.h"

namespace openefs::control {

// Lets somebody else act just before the first change of records.
class OvertakenClient final : public metadata::MetadataClient {
 public:
  OvertakenClient(metadata::MetadataClient* inner, std::function<void()> overtake)
      : inner_(inner), overtake_(std::move(overtake)) {}

  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override {
    if (request->operations(0).has_change_records() && overtake_) std::exchange(overtake_, {})();
    inner_->Execute(std::move(request), std::move(done));
  }

 private:
  metadata::MetadataClient* const inner_;
  std::function<void()> overtake_;
};

}  // namespace openefs::control
