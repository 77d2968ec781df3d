// The largest of the values that were heard lately.
#pragma once

#include <algorithm>
#include <utility>

namespace openefs {

// A value is forgotten at the second Age after it was heard. One thread at a time.
class RecentMost {
 public:
  void Hear(double value) { newer_ = std::max(newer_, value); }
  void Age() { older_ = std::exchange(newer_, 0); }
  // 0: none was heard.
  double value() const { return std::max(newer_, older_); }

 private:
  double newer_ = 0;
  double older_ = 0;
};

}  // namespace openefs
