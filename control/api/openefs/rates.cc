#include "control/api/openefs/rates.h"

#include "common/metering/throughput.h"
#include "control/api/efs/errors.h"
#include "control/web/http/json_text.h"

namespace openefs::control::api {
namespace {

constexpr char kGuaranteed[] = "GuaranteedMibps";
constexpr char kHighest[] = "HighestMibps";

uint64_t RateOf(double mibps) { return static_cast<uint64_t>(mibps * metering::kMiB); }
boost::json::value MibpsOf(uint64_t rate) {
  return JsonNumber(static_cast<double>(rate) / metering::kMiB);
}

// At less than EFS's lowest rate, a client's large requests would wait until the client gives up.
bool IsTooLow(double mibps) { return mibps > 0 && mibps < 1; }

}  // namespace

std::optional<ApiError> SetRates(const efs::Input& input, pb::Rates* rates) {
  if (IsTooLow(input.Real(kGuaranteed)) || IsTooLow(input.Real(kHighest))) {
    return efs::BadRequest("GuaranteedMibps and HighestMibps must be at least 1, or 0 for none.");
  }
  if (input.Has(kGuaranteed)) rates->set_guaranteed(RateOf(input.Real(kGuaranteed)));
  if (input.Has(kHighest)) rates->set_highest(RateOf(input.Real(kHighest)));
  if (rates->highest() == 0 || rates->guaranteed() <= rates->highest()) return std::nullopt;
  return efs::BadRequest("GuaranteedMibps must not be more than HighestMibps.");
}

boost::json::object DescribeRates(const pb::Rates& rates) {
  return {{kGuaranteed, MibpsOf(rates.guaranteed())}, {kHighest, MibpsOf(rates.highest())}};
}

}  // namespace openefs::control::api
