// What clients would use if no rate held them back. The leader needs that to tell a front-end with
// twenty busy clients from one with a busy client and nineteen that ask now and then.
#pragma once

#include <vector>

#include "proto/meter.pb.h"

namespace openefs::traffic {

struct Cost {
  double bytes = 0;  // metered
  double io_ns = 0;
};

// Of one queue of a client: what it has used lately, over the time in which it did not wait.
class WantedRate {
 public:
  void Spend(const Cost& cost);
  // Every 100 ms.
  void Tick(bool waits);
  // `waiting` is the cost of its requests that wait.
  Cost PerSecond(const Cost& waiting) const;

 private:
  Cost spent_;
  double free_seconds_ = 1;  // a queue is made after its client has been idle for so long
};

// Says in `use` which of the clients that want these rates want less than their max-min share of
// `rate`. Where there is no limit (0), none counts as such.
void TellModestClients(std::vector<double> wanted, double rate, pb::ShareThroughput::Use* use);

}  // namespace openefs::traffic
