#include "metadata/fsck/yielding_snapshot.h"

namespace openefs::metadata {

class YieldingSnapshot::Iterator final : public KvIterator {
 public:
  Iterator(const YieldingSnapshot* of, absl::string_view begin, absl::string_view end)
      : of_(*of), end_(end), below_(of_.snapshot_.Scan(begin, end)) {
    of_.iterators_.insert(this);
    CopyRow();
  }
  ~Iterator() override { of_.iterators_.erase(this); }

  bool Valid() const override { return is_valid_; }
  absl::string_view Key() const override { return key_; }
  absl::string_view Value() const override { return value_; }
  void Next() override {
    if (below_ == nullptr) {
      below_ = of_.snapshot_.Scan(key_ + '\0', end_);
    } else {
      below_->Next();
    }
    CopyRow();
  }

  void Close() { below_.reset(); }

 private:
  void CopyRow() {
    is_valid_ = below_->Valid();
    if (!is_valid_) return;
    key_.assign(below_->Key().data(), below_->Key().size());
    value_.assign(below_->Value().data(), below_->Value().size());
  }

  const YieldingSnapshot& of_;
  const std::string end_;
  std::unique_ptr<KvIterator> below_;  // null: closed
  bool is_valid_ = false;
  std::string key_;
  std::string value_;
};

std::unique_ptr<KvIterator> YieldingSnapshot::Scan(absl::string_view begin,
                                                   absl::string_view end) const {
  return std::make_unique<Iterator>(this, begin, end);
}

void YieldingSnapshot::Yield() {
  for (Iterator* iterator : iterators_) iterator->Close();
}

}  // namespace openefs::metadata
