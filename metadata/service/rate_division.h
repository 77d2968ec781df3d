// Divides one rate of one file system among its access points, and theirs among front-ends, so that
// every client gets the same unless it wants less (max-min fairness).
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <string>
#include "proto/meter.pb.h"

namespace openefs::metadata {

inline constexpr double kNoLimit = std::numeric_limits<double>::infinity();

// Rates are per second, times a monotonic clock's milliseconds. One thread at a time.
class RateDivision {
 public:
  // A front-end that is silent for longer has no part any more. It tells every 100 ms.
  static constexpr int64_t kForgetMs = 600;

  // The clients of one access point at one front-end.
  struct Flow {
    uint64_t front_end = 0;
    const std::string& access_point;
    const pb::Rates& rates;  // of the access point
    uint32_t clients = 0;
    const pb::ShareThroughput::Use& use;
    uint32_t elapsed_ms = 0;
  };

  // What is remembered of a flow.
  struct Heard {
    int64_t at_ms = 0;
    uint32_t clients = 0;
    double used = 0;  // smoothed
    bool exhausted = false;
    uint32_t modest_clients = 0;
    double modest_rate = 0;
  };

  // The rate that `flow` may use from now on, of `total`; either may be kNoLimit. A flow that wants
  // less than its share is granted all of it, so that it need not ask before it grows, while the
  // others get what it leaves.
  double Grant(const Flow& flow, double total, int64_t now_ms);

  // The rate that is in use, and by how many clients, at the last division.
  double used() const { return used_; }
  uint32_t clients() const { return clients_; }
  // Of an access point that has just had a grant.
  double UsedBy(const std::string& access_point) const;

 private:
  // Flows grow and shrink between two divisions, so they use more or less than a limit. Later
  // divisions make up for that.
  class Debt {
   public:
    void Add(double used) { debt_ += used; }
    // Returns what is left of `limit` to be divided. `wants_more`: a flow is held back by its
    // grant.
    double Repay(double limit, bool wants_more, int64_t now_ms);

   private:
    double debt_ = 0;
    double limit_ = 0;  // of the last time
    int64_t repaid_ms_ = 0;
  };

  struct AccessPoint {
    pb::Rates rates;
    Debt debt;  // with its highest rate
    std::map<uint64_t, Heard> front_ends;
    double share = 0;
    double per_client = 0;
  };

  // True: the flow is new.
  bool Hear(const Flow& flow, int64_t now_ms);
  bool IsDue(int64_t now_ms) const;
  void ForgetSilent(int64_t now_ms);
  void Divide(double limit, int64_t now_ms);

  std::map<std::string, AccessPoint> points_;
  int64_t divided_ms_ = 0;
  double total_ = 0;  // then
  double per_client_ = 0;
  int64_t flows_ = 0;
  int64_t new_flows_ = 0;  // since then
  Debt debt_;
  double used_ = 0;
  uint32_t clients_ = 0;
};

}  // namespace openefs::metadata
