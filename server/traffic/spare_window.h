// How many requests a client may have running beyond its fair share: as many as do not make its own
// requests slower. Then they stand in no queue, here, in the metadata or on a data node, and so
// they keep nobody else waiting there. TCP Vegas and BBR find their windows in the same way.
#pragma once

#include <cstdint>

namespace openefs::traffic {

// One thread at a time.
class SpareWindow {
 public:
  uint32_t requests() const { return spare_; }

  void Observe(int64_t latency_ns);
  // Ends a period of some 100 ms. `held_back`: the window has kept requests waiting in it.
  void Adjust(bool held_back);

 private:
  uint32_t spare_ = 0;
  int periods_ = 0;      // since the usual time was last measured anew
  double usual_ns_ = 0;  // a request's time when it was shortest since then; 0: not known
  double sum_ns_ = 0;    // of the requests that are not judged yet
  double sum_of_squares_ = 0;
  double count_ = 0;
};

}  // namespace openefs::traffic
