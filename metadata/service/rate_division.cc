#include "metadata/service/rate_division.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace openefs::metadata {
namespace {

// A division looks at all flows of the file system, so not every report causes one, and the more
// flows there are, the fewer do.
constexpr int64_t kShortestPeriodMs = 25;
constexpr int64_t kLongestPeriodMs = RateDivision::kForgetMs / 2;
constexpr int64_t kFlowsPerMs = 100;
// New flows cause one when they are so large a part of the others. After an election all are new.
constexpr int64_t kFlowsPerNewFlow = 16;
constexpr double kSmoothingMs = 400;
// Requests come in lumps, so this much of the total may be used early without being a debt.
constexpr double kSlackSeconds = 1;
constexpr double kRepaySeconds = 2;
constexpr double kMostDebtSeconds = 10;
constexpr double kMostCreditSeconds = 0.3;
// Who repays a debt, or stands behind the guarantees of others, still gets on.
constexpr double kLeastPartInDebt = 0.1;
constexpr double kMostGuaranteedPart = 0.99;

struct Claim {
  double clients = 0;
  double wanted = 0;
  double floor = 0;
  double ceiling = kNoLimit;
  double modest_clients = 0;  // of the clients
  double modest_rate = 0;

  // Modest clients get what they want, and no more on behalf of their busy neighbours. Where all
  // are modest, there is room for one to grow.
  double ShareAt(double per_client) const {
    const double busy = std::max(clients - modest_clients, 1.0);
    const double share = std::min(per_client * clients, modest_rate + per_client * busy);
    return std::min(std::max(share, floor), ceiling);
  }
};

Claim ClaimOf(const RateDivision::Heard& heard) {
  return {.clients = static_cast<double>(heard.clients),
          .wanted = heard.exhausted ? kNoLimit : heard.used,
          .modest_clients = static_cast<double>(heard.modest_clients),
          .modest_rate = heard.modest_rate};
}

// The rate for each client at which the claims take `total`, or `total` if they want less.
double PerClient(const std::vector<Claim>& claims, double total) {
  constexpr int kHalvings = 32;
  if (total == kNoLimit) return kNoLimit;
  double low = 0;
  double high = total;
  for (int i = 0; i < kHalvings; ++i) {
    const double middle = (low + high) / 2;
    double taken = 0;
    for (const Claim& claim : claims) taken += std::min(claim.wanted, claim.ShareAt(middle));
    (taken > total ? high : low) = middle;
  }
  return high;
}

// Guarantees that are more than there is shrink alike.
void FitFloors(double total, std::vector<Claim>* claims) {
  double asked = 0;
  for (const Claim& claim : *claims) asked += std::min(claim.floor, claim.wanted);
  const double room = total * kMostGuaranteedPart;
  if (asked <= room) return;
  for (Claim& claim : *claims) claim.floor = std::min(claim.floor, claim.wanted) * room / asked;
}

Claim Together(const std::vector<Claim>& front_ends, const pb::Rates& rates) {
  Claim all{.floor = static_cast<double>(rates.guaranteed())};
  if (rates.highest() != 0) all.ceiling = static_cast<double>(rates.highest());
  for (const Claim& claim : front_ends) {
    all.clients += claim.clients;
    all.wanted += claim.wanted;
    all.modest_clients += claim.modest_clients;
    all.modest_rate += claim.modest_rate;
  }
  return all;
}

}  // namespace

double RateDivision::Grant(const Flow& flow, double total, int64_t now_ms) {
  new_flows_ += Hear(flow, now_ms);
  if (total != total_ || IsDue(now_ms)) {
    ForgetSilent(now_ms);
    Divide(total, now_ms);
    divided_ms_ = now_ms;
    total_ = total;
  }
  AccessPoint& point = points_.at(flow.access_point);
  const Claim claim = ClaimOf(point.front_ends.at(flow.front_end));
  if (point.share == 0) {  // no division has seen it, so it gets what other clients get
    point.share = std::min(total, Together({claim}, point.rates).ShareAt(per_client_));
    point.per_client = point.share / claim.clients;
  }
  return std::min(point.share, claim.ShareAt(point.per_client));
}

bool RateDivision::IsDue(int64_t now_ms) const {
  const int64_t period_ms = std::clamp(flows_ / kFlowsPerMs, kShortestPeriodMs, kLongestPeriodMs);
  return new_flows_ * kFlowsPerNewFlow > flows_ || now_ms - divided_ms_ >= period_ms;
}

bool RateDivision::Hear(const Flow& flow, int64_t now_ms) {
  AccessPoint& point = points_[flow.access_point];
  point.rates = flow.rates;
  const auto [place, is_new] = point.front_ends.try_emplace(flow.front_end);
  Heard& heard = place->second;
  const auto used = static_cast<double>(flow.use.used());
  const double elapsed_ms = std::max(flow.elapsed_ms, 1u);
  const double weight = std::min(1.0, elapsed_ms / kSmoothingMs);
  heard = {now_ms,
           std::max(flow.clients, 1u),
           heard.used + weight * (used * 1'000 / elapsed_ms - heard.used),
           flow.use.exhausted(),
           flow.use.modest_clients(),
           static_cast<double>(flow.use.modest_rate())};
  debt_.Add(used);
  point.debt.Add(used);
  return is_new;
}

void RateDivision::ForgetSilent(int64_t now_ms) {
  for (auto& [id, point] : points_) {
    std::erase_if(point.front_ends,
                  [now_ms](const auto& each) { return now_ms - each.second.at_ms > kForgetMs; });
  }
  std::erase_if(points_, [](const auto& each) { return each.second.front_ends.empty(); });
}

// What was used under a much higher limit is no debt, and what nobody wanted is no credit.
double RateDivision::Debt::Repay(double limit, bool wants_more, int64_t now_ms) {
  const double before = std::exchange(limit_, limit);
  const double seconds = static_cast<double>(now_ms - std::exchange(repaid_ms_, now_ms)) / 1'000;
  if (limit == kNoLimit || before == 0 || limit < before * 0.9) {
    debt_ = 0;
    return limit;
  }
  const double most_credit = wants_more ? limit * kMostCreditSeconds : 0;
  debt_ = std::clamp(debt_ - limit * seconds, -most_credit, limit * kMostDebtSeconds);
  const double due = debt_ - std::clamp(debt_, 0.0, limit * kSlackSeconds);
  return std::max(limit - due / kRepaySeconds, limit * kLeastPartInDebt);
}

void RateDivision::Divide(double limit, int64_t now_ms) {
  std::vector<Claim> of_points;
  std::vector<std::vector<Claim>> of_front_ends;
  used_ = clients_ = 0;
  flows_ = new_flows_ = 0;
  bool wants_more = false;
  for (auto& [id, point] : points_) {
    std::vector<Claim>& claims = of_front_ends.emplace_back();
    for (const auto& [front_end, heard] : point.front_ends) {
      claims.push_back(ClaimOf(heard));
      ++flows_;
      used_ += heard.used;
      clients_ += heard.clients;
    }
    Claim& all = of_points.emplace_back(Together(claims, point.rates));
    all.ceiling = point.debt.Repay(all.ceiling, all.wanted == kNoLimit, now_ms);
    wants_more |= all.wanted == kNoLimit;
  }
  const double total = debt_.Repay(limit, wants_more, now_ms);
  FitFloors(total, &of_points);
  per_client_ = PerClient(of_points, total);
  for (size_t i = 0; auto& [id, point] : points_) {
    point.share = std::min(total, of_points[i].ShareAt(per_client_));
    point.per_client = PerClient(of_front_ends[i++], point.share);
  }
}

double RateDivision::UsedBy(const std::string& access_point) const {
  double used = 0;
  for (const auto& [front_end, heard] : points_.at(access_point).front_ends) used += heard.used;
  return used;
}

}  // namespace openefs::metadata
