// A snapshot that tells a test of each look-up and scan, before it happens.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "metadata/kv/kv.h"

namespace openefs::metadata {

class WatchedSnapshot final : public KvSnapshot {
 public:
  WatchedSnapshot(std::unique_ptr<KvSnapshot> inner, const std::function<void()>* before_read)
      : inner_(std::move(inner)), before_read_(*before_read) {}

  bool Get(absl::string_view key, std::string* value) const override {
    before_read_();
    return inner_->Get(key, value);
  }
  std::unique_ptr<KvIterator> Scan(absl::string_view begin, absl::string_view end) const override {
    before_read_();
    return inner_->Scan(begin, end);
  }

 private:
  const std::unique_ptr<KvSnapshot> inner_;
  const std::function<void()>& before_read_;
};

}  // namespace openefs::metadata
